# `npm run gen` generates src/lib/wire/gen from proto/ with our own plugin (ADR 0021).
version: v2
clean: true
inputs:
  - directory: proto
plugins:
  - local: [node_modules/.bin/node, scripts/protoc-gen-plain/main.ts]
    out: src/lib/wire/gen
