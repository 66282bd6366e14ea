# What the scripts in this folder expect of a machine. .ci/install adds the rest.
FROM docker:28-cli AS docker
FROM golang:1.26-bookworm AS go
FROM mambaorg/micromamba:2 AS micromamba

FROM node:26-bookworm
COPY --from=docker /usr/local/bin/docker /usr/local/bin/
COPY --from=go /usr/local/go /usr/local/go
COPY --from=micromamba /bin/micromamba /usr/local/bin/
ENV PATH=/usr/local/go/bin:$PATH
# The package lists stay, because `npm run image` downloads packages.
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
  default-jdk-headless iproute2 iptables maven nftables postgresql python3-pip python3-venv
# The checkout belongs to the runner's user.
RUN git config --system safe.directory '*'
