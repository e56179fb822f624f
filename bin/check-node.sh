#!/bin/sh
# Run by `npm ci` before anything is built: tells in one sentence why this machine's Node will not do.
if ! node -e '' 2>/dev/null; then
  echo "millrace: the Node that npm installed does not run here, as on systems with musl: install the system's own Node 24.12 or newer and type \`npm ci --ignore-scripts && npm run build\`" >&2
  exit 1
fi
exec node "$(dirname "$0")/node-version.js"
