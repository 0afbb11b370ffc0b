# Server and agent as images, from what `npm run pack` left in dist/. In the checkout's folder:
#   docker build --file packages/docker/Dockerfile --target server --tag skep-server .
#   docker build --file packages/docker/Dockerfile --target agent --tag skep-agent .
# BASE can be any image with Node 26 or newer, and a user `node`.
ARG NODE=26
ARG BASE=node:${NODE}-bookworm-slim

FROM ${BASE} AS agent
COPY dist/agent.cjs /usr/local/lib/skep/agent.cjs
COPY dist/licenses/agent.cjs.md /usr/local/lib/skep/THIRD-PARTY-NOTICES.md
COPY dist/sbom/skep-agent.cdx.json /usr/local/lib/skep/sbom.cdx.json
# Root, without any capability that it would need: the engine's socket is root's, and who may use it is root anyway.
# With --volume /proc/1/mountinfo:/host/proc/1/mountinfo:ro, it can tell which bind mounts are on a local disk.
VOLUME /var/lib/skep-agent
ENTRYPOINT ["node", "/usr/local/lib/skep/agent.cjs"]

FROM ${BASE} AS server
# Stacks that follow git need these. Everything else works without them, so another BASE may leave them out.
RUN if command -v apt-get > /dev/null; then \
    apt-get update && apt-get install --yes --no-install-recommends ca-certificates git openssh-client tini \
    && rm -rf /var/lib/apt/lists/*; \
  fi
# Unpacks into the folder `package`.
ADD dist/npm/skep-server-*.tgz /opt/skep/
COPY packages/docker/healthy.cjs packages/docker/start-server.sh /opt/skep/
# Under its name: docker exec skep skep-server backup --to -
RUN mkdir -p /var/lib/skep /usr/local/bin && chown node:node /var/lib/skep && chmod 700 /var/lib/skep \
  && ln -s /opt/skep/package/server.cjs /usr/local/bin/skep-server
ENV SKEP_DATA_DIR=/var/lib/skep
VOLUME /var/lib/skep
USER node
EXPOSE 4000
# The first start of a new version copies and migrates the database before it listens: a swarm would kill it as unhealthy.
HEALTHCHECK --interval=10s --timeout=5s --start-period=15m --retries=3 CMD ["node", "/opt/skep/healthy.cjs"]
ENTRYPOINT ["sh", "/opt/skep/start-server.sh"]
