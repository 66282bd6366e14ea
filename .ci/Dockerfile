# What the scripts in this folder expect of a machine. .ci/install adds the rest.
FROM docker:28-cli AS docker
FROM golang:1.27-bookworm AS go
FROM maven:3.10-eclipse-temurin-25 AS java
FROM python:3.15-bookworm AS python
FROM mambaorg/micromamba:2 AS micromamba

FROM node:26-bookworm
COPY --from=docker /usr/local/bin/docker /usr/local/bin/
COPY --from=go /usr/local/go /usr/local/go
COPY --from=java /opt/java/openjdk /opt/java
COPY --from=java /usr/share/maven /opt/maven
COPY --from=python /usr/local /usr/local
COPY --from=micromamba /bin/micromamba /usr/local/bin/
ENV JAVA_HOME=/opt/java PATH=/usr/local/go/bin:/opt/java/bin:/opt/maven/bin:$PATH
RUN ldconfig
# The package lists stay, because `npm run image` downloads packages.
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
  iproute2 iptables nftables postgresql
# The checkout belongs to the runner's user.
RUN git config --system safe.directory '*'
