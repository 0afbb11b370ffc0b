# The server's ENTRYPOINT. A git that fails does not wait for its helpers, and Node does not reap them as process 1.
# A BASE without apt-get may lack tini. Its option -s also makes it work below the init of `docker run --init`.
if command -v tini > /dev/null; then
  exec tini -s -- node /opt/skep/package/server.cjs "$@"
fi
exec node /opt/skep/package/server.cjs "$@"
