# For both architectures: docker buildx build --platform linux/amd64,linux/arm64 --tag hearth .

# `npm run generate` copies the version from package.json, because a label cannot read a file.
ARG VERSION=0.1.0

# Only the manifests, so that a change in the sources does not install the packages again.
FROM node:24-bookworm-slim AS manifests
WORKDIR /manifests
COPY package.json package-lock.json ./
COPY cli/package.json cli/
COPY ui/package.json ui/
COPY libs libs
COPY services services
RUN find libs services -type f ! -name package.json -delete && find libs services -type d -empty -delete

FROM node:24-bookworm-slim AS build
WORKDIR /image/opt/hearth
COPY --from=manifests /manifests ./
RUN npm ci --omit=dev --ignore-scripts --no-audit --no-fund --cache /tmp/npm && rm -r /tmp/npm
COPY . ./
# Without these arguments, the server reports the commit and branch of the clone, and no date.
ARG REVISION BRANCH SOURCE_DATE_EPOCH
RUN sh deploy/image/assemble.sh /image --revision="$REVISION" --branch="$BRANCH"

# Node alone takes 127 MB, which leaves no room for a whole distribution.
FROM scratch
COPY --from=build /image /
ARG VERSION REVISION
LABEL org.opencontainers.image.title=Hearth org.opencontainers.image.licenses=Apache-2.0 \
      org.opencontainers.image.version=$VERSION org.opencontainers.image.revision=$REVISION
ENV PATH=/usr/local/bin:/bin NODE_ENV=production
# With the settings for malloc in place, scripts/start.mjs does not have to start Node twice.
ENV MALLOC_ARENA_MAX=2 MALLOC_MMAP_THRESHOLD_=262144 MALLOC_TRIM_THRESHOLD_=8388608
# A published port does not reach the container's loopback address.
ENV HEARTH_SERVER_DEFAULT_LISTEN_ADDRESS=::
USER 10001:10001
# The default directories are below ./data.
WORKDIR /
VOLUME /data
EXPOSE 4040
ENTRYPOINT ["hearth"]
