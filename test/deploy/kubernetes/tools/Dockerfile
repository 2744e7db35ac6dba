# What the test runs next to Hearth: an S3 server, a proxy, and a program with a real SDK.
FROM node:24-bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends haproxy && rm -r /var/lib/apt/lists
WORKDIR /tools
RUN npm install --ignore-scripts --no-audit --no-fund --cache /tmp/npm @pyroscope/nodejs@0.6.4 && rm -r /tmp/npm
COPY versitygw /usr/local/bin/
COPY profiled-program.cjs ./
USER 1000
