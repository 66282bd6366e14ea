# One image for the database node and the operator: docker build -t localhost/matrixkv:0.3.0 .
# It does not require BuildKit. Where images cannot be pulled, `npm run image` creates its own base
# images and builds this file on them.

ARG BUILD_IMAGE=node:26-bookworm-slim
ARG RUNTIME_IMAGE=node:26-bookworm-slim

# A build image that already contains /app is used unchanged, for hosts whose containers cannot reach
# a package registry.
FROM ${BUILD_IMAGE} AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
RUN test -e /app || npm ci
COPY . .
RUN test -e /app || node scripts/build-image-app.ts /app

FROM ${RUNTIME_IMAGE}
LABEL org.opencontainers.image.title="MatrixKV" org.opencontainers.image.licenses="Apache-2.0"
# A new volume inherits the owner of its mount point. OpenShift runs the image under
# an arbitrary user ID in group 0.
RUN echo 'matrixkv:x:10001:10001:MatrixKV:/data:/bin/false' >> /etc/passwd \
  && echo 'matrixkv:x:10001:' >> /etc/group \
  && mkdir -m 775 /data && chown 10001:0 /data \
  && mkdir -p /usr/local/bin && ln -s /app/bin/mkv.js /usr/local/bin/mkv
COPY --from=build /app /app
ENV NODE_ENV=production \
  MATRIXKV_DATA_DIR=/data \
  MATRIXKV_LISTEN=0.0.0.0:9080 \
  MATRIXKV_HTTP=0.0.0.0:8080
WORKDIR /app
USER 10001:10001
VOLUME /data
EXPOSE 8080 9080
# Equivalent to `mkv server`. The flags come from src/cli/runtime-flags.ts, and Node accepts them only
# on the command line.
ENTRYPOINT ["node", "--max-semi-space-size=8", "--heap-growing-percent=100", "/app/dist/node/main.js"]
