# The HTTP API of a MatrixKV node. src/node/server/openapi.long.test.ts checks this file against the
# server: both have the same routes, and real responses match these schemas.
openapi: 3.1.0
info:
  title: MatrixKV
  version: '1'
  license: { name: Apache-2.0, identifier: Apache-2.0 }
  description: |
    A distributed, strongly consistent key-value store. Any node serves any request, and forwards it to
    the leader of the shard if necessary. Reads and writes are linearizable.

    **Keys** have 1 to 4096 bytes, and are ordered as unsigned bytes. **Values** have 0 bytes to 1 MiB
    (configurable with `--value-bytes-max`, up to 8 MiB).

    **Errors** are JSON objects `{error, code, retry, outcome}`. Match on `code`, not on the message.
    `outcome: unknown` means that a write may have been applied, or may still be applied later.

    **HEAD** is supported on every GET route. **Timeouts**: any request can set `?timeout=` or
    `X-Timeout-Ms`, from 1 to 60000 milliseconds. The default is 10000.

    **Caching**: HTTP caches may store only values, and must revalidate them on every use.

    **TLS**: a node with `--tls require` serves only HTTPS. It responds to plain HTTP with 400 and the code
    `UNSUPPORTED`.

    **Authentication**: a node with `--auth` requires a bearer token or a client certificate. `x-permission`
    names what an operation needs: `read` or `write` on its keys, `monitor`, `admin`, or only valid credentials
    (`authenticated`). With `read-or-write`, it depends on the request.

    **Browsers**: cross-site requests are rejected with 403. To prevent DNS rebinding, a node without `--auth`
    also rejects a browser's request for an unknown `Host`, and a node on a loopback address rejects unknown
    public names from any client. If a proxy forwards its own host name,
    add that name to the node's `--http-names`.

    **Bytes in JSON** are written as text if they are valid UTF-8. Otherwise the enclosing object has
    `"encoding":"base64"`, and all its byte strings are in base64. A JSON request body must be UTF-8, with or
    without a byte-order mark.
servers:
  - url: http://127.0.0.1:8080
security:
  - bearerToken: []
  - clientCertificate: []
  - {} # Without --auth.
tags:
  - name: keys
  - name: leases
    description: A lease ends unless it is renewed within its TTL, and its end deletes the keys that were put under it.
  - name: cluster
  - name: snapshots
    description: The calls of `mkv backup create`. Any node serves them, because the stores hold the snapshot.
  - name: auth
    description: Roles, users and API tokens. They can be managed while the nodes run without --auth.
  - name: restore
    description: The calls of `mkv restore`. Any node serves them, and each may be repeated.
  - name: keyspaces
    description: The administration of the keyspaces that serve the etcd API, and the calls that back up, restore and copy them.
  - name: health
  - name: console
  - name: ancestor
    description: The routes of the original MatrixKV. They accept text only. New programs should use /v1.
paths:
  /v1/kv/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: |
          The key as percent-encoded bytes. `%FF`, `%2F` and `%00` are valid, and slashes need no encoding.
          Most clients normalize the segments `.` and `..` before sending, even when written as `%2E`. Use gRPC for
          the keys `.` and `..`, and encode the slashes as `%2F` in keys such as `a/../b`.
        schema: { type: string }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keys]
      operationId: getKey
      x-permission: read
      summary: Reads a key
      parameters:
        - name: If-Match
          in: header
          description: The acceptable versions, as entity tags. Any other version returns 412, and an unquoted tag returns 400.
          schema: { type: string, examples: ['"17"'] }
        - name: If-None-Match
          in: header
          description: The versions that the client already has, as entity tags. A match returns 304.
          schema: { type: string, examples: ['"17"'] }
      responses:
        '200':
          description: The raw value.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
            X-Ttl-Ms:
              description: The approximate milliseconds until the key expires. Present only if it has a TTL.
              required: false
              schema: { type: integer, minimum: 1 }
            X-Leased:
              description: Present only if the key is deleted when a lease ends.
              required: false
              schema: { type: string, const: 'true' }
          content:
            application/octet-stream: {}
        '304':
          description: The client already has the current version.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
        '404': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    put:
      tags: [keys]
      operationId: putKey
      x-permission: write
      summary: Writes a key
      description: |
        The body is stored unchanged as the complete value. Any content type and content encoding is accepted,
        but neither is stored. A partial upload (`Content-Range`) is rejected.

        Without `ttl`, `lease` or `keepTtl`, which exclude each other, the key becomes permanent.
      parameters:
        - name: ttl
          in: query
          description: The key is deleted no earlier than this long after the request. A number with `ms`, `s`, `m` or `h`; at most 3,650 days.
          schema: { type: string, examples: [30s, 1500ms] }
        - name: lease
          in: query
          description: The key is deleted when this lease ends. The caller needs `write` on its name. An ended lease returns 404, and a full one 413.
          schema: { $ref: '#/components/schemas/LeaseId' }
        - name: keepTtl
          in: query
          description: The key keeps its TTL or lease. An absent key returns 404.
          schema: { type: boolean, default: false }
        - $ref: '#/components/parameters/ifMatch'
        - name: If-None-Match
          in: header
          description: '`*` writes only if the key is absent.'
          schema: { type: string, const: '*' }
      requestBody:
        content:
          application/octet-stream: {}
      responses:
        '200':
          description: The key existed, and its value was replaced.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Written' }
        '201':
          description: The key was created.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Written' }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        '507':
          description: The disks of the shard are nearly full. Nothing was written. Deletes still work.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Error'
                unevaluatedProperties: false
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [keys]
      operationId: deleteKey
      x-permission: write
      summary: Deletes a key
      parameters:
        - $ref: '#/components/parameters/ifMatch'
      responses:
        '204':
          description: The key was deleted, or did not exist.
          headers:
            X-Existed:
              description: Whether the key existed.
              schema: { type: string, enum: ['true', 'false'] }
            X-Version:
              description: The version of the deletion.
              schema: { type: string }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/kv:
    get:
      tags: [keys]
      operationId: scanKeys
      x-permission: read
      summary: Scans keys in order, page by page
      description: |
        The range is the intersection of `prefix`, `start` and `end`. A page shows one point in time.
        Several pages can show part of a batch, unless `/v1/read` takes them from a snapshot.
        A page can have fewer items than `limit`, or none, and still be followed
        by another. The scan is complete only when `next` is absent.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - name: limit
          in: query
          schema: { type: integer, minimum: 1, maximum: 1000, default: 100 }
        - name: reverse
          in: query
          description: Scans in descending key order.
          schema: { type: boolean, default: false }
        - name: keysOnly
          in: query
          description: Omits the values.
          schema: { type: boolean, default: false }
        - name: encoding
          in: query
          description: '`base64` encodes every item in base64, even if it is valid UTF-8.'
          schema: { type: string, enum: [text, base64], default: text }
        - $ref: '#/components/parameters/continue'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Page' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/increment:
    post:
      tags: [keys]
      operationId: incrementKey
      x-permission: write
      summary: Adds to a counter atomically
      description: |
        An absent key counts as 0. A value that is no counter, or an overflow, returns 400 and changes nothing.
        The caller needs `read` on the key too.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/Increment'
              unevaluatedProperties: false
            example: { key: requests/ada, by: 1, ttlMs: 60000 }
      responses:
        '200':
          description: The counter after the increment.
          content:
            application/json:
              schema:
                type: object
                required: [value, existed, version]
                unevaluatedProperties: false
                properties:
                  value: { $ref: '#/components/schemas/Counter' }
                  existed: { type: boolean }
                  version: { $ref: '#/components/schemas/Version' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/touch:
    post:
      tags: [keys]
      operationId: touchKey
      x-permission: write
      summary: Sets or removes the TTL of a key
      description: The key keeps its value, gets a new version, and leaves its lease.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key, ttlMs]
              unevaluatedProperties: false
              properties:
                key: { type: string }
                encoding: { type: string, enum: [text, base64], default: text }
                ttlMs: { type: [integer, 'null'], minimum: 1, maximum: 315360000000, description: 'With null, the key becomes permanent.' }
                if: { $ref: '#/components/schemas/BatchCondition' }
            example: { key: session/1, ttlMs: 1800000 }
      responses:
        '200':
          description: The key has the new TTL.
          content:
            application/json:
              schema:
                type: object
                required: [version]
                unevaluatedProperties: false
                properties:
                  version: { $ref: '#/components/schemas/Version' }
        '404': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/batch:
    post:
      tags: [keys]
      operationId: writeBatch
      x-permission: read-or-write
      summary: Applies several writes atomically
      description: |
        All preconditions are evaluated against the state before the batch, and all writes get the same version.
        A check is a precondition on a key that the batch does not write. The keys may be in any shards, and applied
        batches are strictly serializable. Keys and values together may be as large as one value.

        A check needs `read` on its key or range, a put or delete `write`, and an increment both.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [writes]
              unevaluatedProperties: false
              properties:
                writes:
                  type: array
                  minItems: 1
                  maxItems: 16384
                  description: Each entry must have a different key. Put the most contended key first.
                  items:
                    oneOf:
                      - $ref: '#/components/schemas/BatchedWrite'
                      - $ref: '#/components/schemas/BatchedIncrement'
                      - $ref: '#/components/schemas/BatchedCheck'
                      - $ref: '#/components/schemas/RangeCheck'
            example:
              writes:
                - { type: put, key: job/7, value: done, if: 17 }
                - { type: delete, key: queue/7 }
                - { type: check, key: worker/3, if: present }
      responses:
        '200':
          description: All writes were applied.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/BatchResult' }
        '412':
          description: A precondition failed, and nothing was written. The results contain the current versions, which may be from different points in time.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: '#/components/schemas/Error'
                  - $ref: '#/components/schemas/BatchResult'
                unevaluatedProperties: false
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/read:
    post:
      tags: [keys]
      operationId: readKeys
      x-permission: read
      summary: Reads keys and ranges at one point in time
      description: |
        Needs a key or a range. Several keys and their values may have 4 MiB. The pages end at
        16,384 items together, or at the rest of the 4 MiB. If no room is left to begin a page, the read fails with `TOO_LARGE`.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              unevaluatedProperties: false
              properties:
                keys: { type: array, maxItems: 16384, items: { type: string } }
                ranges:
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    description: The intersection of `prefix`, `start` and `end`.
                    unevaluatedProperties: false
                    properties:
                      prefix: { type: string }
                      start: { type: string }
                      end: { type: string }
                      limit: { type: integer, minimum: 1, maximum: 16384, default: 100 }
                      reverse: { type: boolean, default: false }
                      keysOnly: { type: boolean, default: false }
                      continue: { type: string, description: The `next` of the previous page. }
                snapshot: { type: string, description: Reads this snapshot. It must contain all the keys and ranges. }
                encoding: { type: string, enum: [text, base64], default: text, description: The encoding of the keys and bounds. `base64` also applies to the response. }
            example: { keys: [room/7], ranges: [{ prefix: booking/7/ }] }
      responses:
        '200':
          description: One value for each key and one page for each range, in request order.
          content:
            application/json:
              schema:
                type: object
                required: [values, pages]
                unevaluatedProperties: false
                properties:
                  values:
                    type: array
                    description: A missing key is null.
                    items:
                      oneOf: [{ $ref: '#/components/schemas/Item' }, { type: 'null' }]
                  pages:
                    type: array
                    items:
                      type: object
                      required: [items, check]
                      unevaluatedProperties: false
                      properties:
                        items: { type: array, items: { $ref: '#/components/schemas/Item' } }
                        next: { type: string, description: An opaque continuation token. Present if more keys may follow. }
                        check: { $ref: '#/components/schemas/RangeCheck' }
        '410': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/read/snapshots:
    post:
      tags: [keys]
      operationId: openReadSnapshot
      x-permission: read
      summary: Preserves a range for later reads
      description: |
        The range is the intersection of `prefix`, `start` and `end`, and may span 128 shards. The snapshot is lost if one
        of its nodes restarts.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              unevaluatedProperties: false
              properties:
                prefix: { type: string }
                start: { type: string }
                end: { type: string }
                encoding: { type: string, enum: [text, base64], default: text, description: The encoding of the bounds. }
      responses:
        '201':
          description: The snapshot is open.
          content:
            application/json:
              schema:
                type: object
                required: [snapshot, ttlMs]
                unevaluatedProperties: false
                properties:
                  snapshot: { type: string, description: A token that is valid on every node. }
                  ttlMs: { type: integer, description: The snapshot is freed unless it is renewed within this time. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/read/snapshots/renew:
    post:
      tags: [keys]
      operationId: renewReadSnapshot
      x-permission: read
      summary: Starts the TTL of a snapshot again
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/ReadSnapshot' }
      responses:
        '204': { description: The snapshot was renewed. }
        '410': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/read/snapshots/close:
    post:
      tags: [keys]
      operationId: closeReadSnapshot
      x-permission: read
      summary: Frees a snapshot
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/ReadSnapshot' }
      responses:
        '204': { description: 'The snapshot is freed, or was already gone.' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/count:
    get:
      tags: [keys]
      operationId: countKeys
      x-permission: read
      summary: Counts keys
      description: |
        The range is the intersection of `prefix`, `start` and `end`. One request counts about 100,000 keys, or for
        one second. If the response has `next`, continue from there. The count is not a snapshot.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - $ref: '#/components/parameters/continue'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The number of keys up to `next`.
          content:
            application/json:
              schema:
                type: object
                required: [count]
                unevaluatedProperties: false
                properties:
                  count: { $ref: '#/components/schemas/Count' }
                  next: { type: string, description: An opaque continuation token. Present if more keys may follow. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/range:
    delete:
      tags: [keys]
      operationId: deleteRange
      x-permission: read-or-write
      summary: Deletes the keys of a range
      description: |
        Select the keys with `prefix`, with `start` and `end` (or one of them), or with `all=true`. An empty or missing
        selection is rejected. One request does a bounded amount of work. If the response has `next`, continue from there.
        The deletion is not atomic, and a key that is written meanwhile may remain. After an error with the outcome
        `unknown`, some keys may be deleted: repeat the request. The caller needs `read` on the range and `write` on its keys.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - { name: all, in: query, description: Selects every key., schema: { type: boolean } }
        - { name: dryRun, in: query, description: Counts the keys and deletes none. It needs only `read`., schema: { type: boolean } }
        - $ref: '#/components/parameters/continue'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The number of keys up to `next` that were deleted, or that a dry run found.
          content:
            application/json:
              schema:
                type: object
                required: [count, dryRun]
                unevaluatedProperties: false
                properties:
                  count: { $ref: '#/components/schemas/Count' }
                  dryRun: { type: boolean }
                  next: { type: string, description: An opaque continuation token. Present if more keys may follow. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/watch:
    parameters:
      - name: Last-Event-ID
        in: header
        description: A token, which takes precedence over the parameter `token`. A browser sends it when it reconnects.
        schema: { type: string }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keys]
      operationId: watchKeys
      x-permission: read
      summary: Streams the changes of a key, a prefix or a range
      description: |
        Select one `key`, or the intersection of `prefix`, `start` and `end`. The first result arrives when the watch is
        established: every write that starts later is reported once, in order for each key. Different keys are not
        ordered. The timeout applies to the first result.
      parameters:
        - { name: key, in: query, description: 'One key, as percent-encoded bytes.', schema: { type: string } }
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - name: initial
          in: query
          description: Begins with the keys that exist. Ignored with a token.
          schema: { type: boolean, default: false }
        - name: token
          in: query
          description: Continues after the result that had this token, on any node. The range must be the same.
          schema: { type: string }
        - name: encoding
          in: query
          description: '`base64` encodes every event in base64, even if it is valid UTF-8.'
          schema: { type: string, enum: [text, base64], default: text }
      responses:
        '200': { $ref: '#/components/responses/WatchStream' }
        '410': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    post:
      tags: [keys]
      operationId: watchKeysWithBody
      x-permission: read
      summary: Streams changes like GET, for a token that is too long for a URL
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              unevaluatedProperties: false
              properties:
                key: { type: string }
                prefix: { type: string }
                start: { type: string }
                end: { type: string }
                initial: { type: boolean, default: false }
                token: { type: string, maxLength: 524288 }
                encoding:
                  type: string
                  enum: [text, base64]
                  default: text
                  description: The encoding of the key and the bounds. `base64` also applies to every event.
      responses:
        '200': { $ref: '#/components/responses/WatchStream' }
        '410': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/leases:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [leases]
      operationId: listLeases
      x-permission: write
      summary: Lists the live leases in the order of their names
      description: The caller needs `read` on the prefix, and `write` on every key, because the response reveals ids.
      parameters:
        - { name: prefix, in: query, description: Selects the leases whose names start with it., schema: { type: string } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - { name: encoding, in: query, description: 'With `base64`, all bytes are in base64, even if they are UTF-8.', schema: { type: string, enum: [text, base64], default: text } }
        - $ref: '#/components/parameters/continue'
      responses:
        '200':
          description: One page, which can be short or empty although more leases follow.
          content:
            application/json:
              schema:
                type: object
                required: [leases]
                unevaluatedProperties: false
                properties:
                  leases: { type: array, items: { $ref: '#/components/schemas/LeaseStatus', unevaluatedProperties: false } }
                  next: { type: string, description: An opaque continuation token. Present if more leases may follow. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    post:
      tags: [leases]
      operationId: grantLease
      x-permission: write
      summary: Grants a lease
      description: A retry is safe, because a duplicate is an empty lease that expires.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, ttlMs]
              unevaluatedProperties: false
              properties:
                name:
                  type: string
                  description: Selects the lease's shard and the `write` permission that it needs, like a key. Many leases may share a name.
                ttlMs: { type: integer, minimum: 1000, maximum: 86400000 }
                encoding: { type: string, enum: [text, base64], default: text, description: The encoding of the name. }
      responses:
        '201': { $ref: '#/components/responses/Lease' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/leases/{id}:
    parameters:
      - $ref: '#/components/parameters/leaseId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [leases]
      operationId: showLease
      x-permission: write
      summary: Shows a lease with its remaining time and its keys
      description: The caller needs `write` on the lease's name. A lease that has ended returns 404.
      parameters:
        - { name: encoding, in: query, description: 'With `base64`, all bytes are in base64, even if they are UTF-8.', schema: { type: string, enum: [text, base64], default: text } }
      responses:
        '200':
          description: The lease is alive.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LeaseStatus'
                type: object
                required: [keys]
                unevaluatedProperties: false
                properties:
                  keys:
                    type: array
                    description: The keys that the end of the lease would delete and that the caller may read, in order.
                    items:
                      type: object
                      required: [key]
                      unevaluatedProperties: false
                      properties:
                        key: { type: string }
                        encoding: { $ref: '#/components/schemas/Encoding' }
        '404': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [leases]
      operationId: revokeLease
      x-permission: write
      summary: Ends a lease and deletes its keys
      description: The caller needs `write` on the lease's name and on all its keys.
      responses:
        '204': { description: 'The keys are deleted, or the lease had already ended.' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/leases/{id}/renew:
    parameters:
      - $ref: '#/components/parameters/leaseId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [leases]
      operationId: renewLease
      x-permission: write
      summary: Starts the TTL of a lease again
      description: The lease lasts at least for its TTL after the request was sent. A lease that has ended returns 404.
      responses:
        '200': { $ref: '#/components/responses/Lease' }
        '404': { $ref: '#/components/responses/Error' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/lock:
    get:
      tags: [leases]
      operationId: showLock
      x-permission: read
      summary: Shows the holder and the waiters of a lock or an election
      parameters:
        - { name: name, in: query, required: true, description: The key of the lock., schema: { type: string } }
        - { name: encoding, in: query, description: 'With `base64`, all bytes are in base64, even if they are UTF-8.', schema: { type: string, enum: [text, base64], default: text } }
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The waiters are read before the holder, so a new holder can appear among them.
          content:
            application/json:
              schema:
                type: object
                required: [holder, waiters, hasMoreWaiters]
                unevaluatedProperties: false
                properties:
                  holder:
                    type: [object, 'null']
                    description: Null if the lock is free.
                    required: [value, fencingToken, leased]
                    unevaluatedProperties: false
                    properties:
                      value: { type: string }
                      encoding: { $ref: '#/components/schemas/Encoding' }
                      fencingToken: { $ref: '#/components/schemas/Version' }
                      leased: { type: boolean, description: 'False for an ordinary key, which blocks the lock while it exists.' }
                  waiters:
                    type: array
                    description: In the order in which they get the lock.
                    maxItems: 1000
                    items:
                      type: object
                      required: [value]
                      unevaluatedProperties: false
                      properties:
                        value: { type: string, description: The first 256 bytes of the waiter's value. Empty for an older client. }
                        encoding: { $ref: '#/components/schemas/Encoding' }
                  hasMoreWaiters: { type: boolean }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/cluster:
    get:
      tags: [cluster]
      operationId: getCluster
      x-permission: monitor
      summary: Returns the cluster status
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The cluster as Prophet sees it.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Cluster' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores:
    get:
      tags: [cluster]
      operationId: listStores
      x-permission: monitor
      summary: Lists all stores
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: All registered stores that Prophet has not forgotten.
          content:
            application/json:
              schema:
                type: object
                required: [stores]
                unevaluatedProperties: false
                properties:
                  stores: { type: array, items: { $ref: '#/components/schemas/Store' } }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores/{id}/safety:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [cluster]
      operationId: getStoreSafety
      x-permission: monitor
      summary: Checks whether it is safe to restart a store or destroy its disk
      description: |
        The result is valid only for the moment of the request. Take down one store at a time, and check the next
        one after the previous one is back in service.
      responses:
        '200':
          description: The operations that are safe, and what blocks the others.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Safety' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores/{id}/drain:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: drainStore
      x-permission: admin
      summary: Drains a store by moving all its replicas to other stores
      description: |
        Rejected if the drain could never finish, for example if fewer stores than replicas would remain.
        `GET /v1/stores` shows the progress and what blocks it.
      responses:
        '202':
          description: The drain has started.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Draining' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [cluster]
      operationId: cancelDrain
      x-permission: admin
      summary: Cancels the drain of a store
      responses:
        '200':
          description: The store is back in service.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Draining' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/shards:
    get:
      tags: [cluster]
      operationId: listShards
      x-permission: monitor
      summary: Lists all shards, or those with a replica on this node, in key order
      parameters:
        - name: local
          in: query
          schema: { type: boolean, default: false }
        - name: limit
          in: query
          description: The page size. Without it, the response lists all shards.
          schema: { type: integer, minimum: 1, maximum: 1000 }
        - name: continue
          in: query
          description: The `next` token of the previous page. Shards may split between two pages.
          schema: { type: string }
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The shards.
          content:
            application/json:
              schema:
                type: object
                required: [shards]
                unevaluatedProperties: false
                properties:
                  shards: { type: array, items: { $ref: '#/components/schemas/Shard' } }
                  next: { type: string, description: Present if more shards may follow. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/shards/split:
    post:
      tags: [cluster]
      operationId: splitShard
      x-permission: admin
      summary: Splits a shard so that a shard starts at the key
      description: The key need not exist. The request is idempotent. Shards that stay small and idle merge again.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key]
              unevaluatedProperties: false
              properties:
                key: { type: string }
                encoding: { type: string, enum: [text, base64], default: text }
      responses:
        '200':
          description: The split is applied.
          content:
            application/json:
              schema:
                type: object
                required: [shardId]
                unevaluatedProperties: false
                properties:
                  shardId:
                    $ref: '#/components/schemas/Id'
                    description: The shard that starts at the key.
                  leftShardId:
                    $ref: '#/components/schemas/Id'
                    description: The new shard that ends at the key. Absent if no split was needed.
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/shards/{id}/leader:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: transferLeader
      x-permission: admin
      summary: Transfers the leadership of a shard
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [storeId]
              properties:
                storeId: { $ref: '#/components/schemas/Id' }
      responses:
        '200':
          description: The replica on that store is the leader.
          content:
            application/json:
              schema:
                type: object
                required: [shardId, storeId]
                unevaluatedProperties: false
                properties:
                  shardId: { $ref: '#/components/schemas/Id' }
                  storeId: { $ref: '#/components/schemas/Id' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/prophet/members:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: addMember
      x-permission: admin
      summary: Adds a member to Prophet
      description: |
        The member is `pending` until a node of that name starts with the role prophet and `--join`. It then
        becomes a `learner`, and a `voter` once it has caught up. The request is idempotent.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name, address]
              unevaluatedProperties: false
              properties:
                name: { $ref: '#/components/schemas/NodeName' }
                address: { type: string, description: HOST:PORT of the node's peer port. }
                force:
                  type: boolean
                  default: false
                  description: Confirms that all founding members now have `--join` in their configuration.
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/prophet/members/{name}:
    parameters:
      - $ref: '#/components/parameters/memberName'
      - $ref: '#/components/parameters/memberId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [cluster]
      operationId: removeMember
      x-permission: admin
      summary: Removes a member from Prophet
      description: |
        Rejected for the last voter, or if the other voters that are up do not form a quorum. The removal is
        complete when `GET /v1/cluster` no longer lists the member.
      parameters:
        - name: force
          in: query
          description: Confirms that all founding members now have `--join` in their configuration.
          schema: { type: boolean, default: false }
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/prophet/members/{name}/replace:
    parameters:
      - $ref: '#/components/parameters/memberName'
      - $ref: '#/components/parameters/memberId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: replaceMember
      x-permission: admin
      summary: Replaces a Prophet member that lost its disk
      description: |
        Removes the member, and adds its name and address again under a new id. Rejected while the
        member is up.
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/snapshots:
    parameters:
      - { name: x-accept-keyspaces, in: header, description: 'Without it, a cluster that has keyspaces fails with UNSUPPORTED, because a snapshot does not hold them.', schema: { type: string, enum: ['true'] } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [snapshots]
      operationId: createSnapshot
      x-permission: admin
      summary: Takes a snapshot of all shards at one moment
      description: |
        Writes wait while the snapshot is taken. The request makes one attempt, and responds with 503 if a shard has no leader or
        changes during the pause. A store keeps at most 8 snapshots, each for 60 s after it was last renewed, and none across a restart.
        At that limit, a new snapshot replaces one that has not been renewed for 15 s.
      requestBody:
        content:
          application/json:
            schema:
              type: object
              unevaluatedProperties: false
              properties:
                perShard: { type: boolean, default: false, description: Pauses no writes. Each shard is from its own moment. }
                pauseMaxMs: { type: integer, minimum: 1, maximum: 30000, default: 5000, description: The longest pause of writes. }
      responses:
        '201':
          description: The snapshot.
          content:
            application/json:
              schema:
                type: object
                required: [id, clusterId, takenAt, pauseMs, shards, policy]
                unevaluatedProperties: false
                properties:
                  id: { type: string }
                  clusterId: { type: string }
                  instanceId: { type: string, description: Differs between clusters that were created with the same id. It may be missing during an upgrade. }
                  takenAt: { type: integer, description: Milliseconds since 1970. }
                  pauseMs: { $ref: '#/components/schemas/Count' }
                  policy: { type: object, description: 'The roles, users and token hashes.' }
                  shards:
                    type: array
                    description: In key order, without gaps or overlaps.
                    items:
                      type: object
                      required: [shardId, start, end, lastVersion, sizeBytes, storeIds, tags]
                      unevaluatedProperties: false
                      properties:
                        shardId: { $ref: '#/components/schemas/Id' }
                        start: { type: string, contentEncoding: base64 }
                        end: { type: string, contentEncoding: base64, description: Empty for the last shard. }
                        lastVersion: { $ref: '#/components/schemas/Count' }
                        sizeBytes: { $ref: '#/components/schemas/Count' }
                        storeIds:
                          type: array
                          description: The stores that can serve the shard, best first.
                          items: { $ref: '#/components/schemas/Id' }
                        tags:
                          type: array
                          description: Shards of two snapshots that share a tag have the same range and content.
                          items: { type: string }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/snapshots/{id}:
    parameters:
      - $ref: '#/components/parameters/snapshotId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [snapshots]
      operationId: releaseSnapshot
      x-permission: admin
      summary: Releases a snapshot
      responses:
        '204': { description: No reachable store has the snapshot any more. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/snapshots/{id}/renew:
    parameters:
      - $ref: '#/components/parameters/snapshotId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [snapshots]
      operationId: renewSnapshot
      x-permission: admin
      summary: Extends the lease of a snapshot to 60 s from now
      requestBody:
        content:
          application/json:
            schema:
              type: object
              unevaluatedProperties: false
              properties:
                doneShardIds:
                  type: array
                  maxItems: 50000
                  description: The shards to free, which cannot be read again.
                  items: { $ref: '#/components/schemas/Id' }
      responses:
        '204': { description: Every reachable store that has the snapshot has extended its lease. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/snapshots/{id}/shards/{shard}:
    parameters:
      - $ref: '#/components/parameters/snapshotId'
      - { name: shard, in: path, required: true, schema: { $ref: '#/components/schemas/Id' } }
      - { name: store, in: query, required: true, schema: { $ref: '#/components/schemas/Id' } }
      - { name: start, in: query, description: 'A key in the shard, inclusive.', schema: { type: string } }
      - { name: x-accept-ttls, in: header, description: 'Without it, a page that has a TTL fails with UNSUPPORTED.', schema: { type: string, enum: ['true'] } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [snapshots]
      operationId: readSnapshot
      x-permission: admin
      summary: Reads one page of a shard, of about 1 MiB
      description: Responds with 404 if the store has lost the snapshot. Another store may still have it.
      responses:
        '200':
          description: |
            One byte that is 1 if more keys follow, the size of the entries, and the entries in key order. An entry is a key and
            a value, each after its size. Sizes have four big-endian bytes. If the highest bit of a key's size is set, eight bytes
            with the remaining TTL in milliseconds follow the key. Leased keys are left out.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/events:
    get:
      tags: [cluster]
      operationId: listEvents
      x-permission: monitor
      summary: Lists what Prophet did recently, and why
      description: |
        Each Prophet member keeps the last 1,000 events of its time as leader in memory, and loses them when it
        restarts. This route merges the events of all reachable members, and needs no quorum.
      parameters:
        - name: limit
          in: query
          description: How many events to return. They are the newest ones, or with `after` the next ones.
          schema: { type: integer, minimum: 1, maximum: 1000, default: 100 }
        - name: after
          in: query
          description: Returns only the events after the one with this id.
          schema: { type: string, examples: ['7-12'] }
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The events, oldest first.
          content:
            application/json:
              schema:
                type: object
                required: [events, unreachable]
                unevaluatedProperties: false
                properties:
                  events: { type: array, items: { $ref: '#/components/schemas/Event' } }
                  unreachable: { $ref: '#/components/schemas/Unreachable' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stats:
    get:
      tags: [cluster]
      operationId: getStats
      x-permission: monitor
      summary: Returns the request counts and latency histograms of every node, and the usage of keyspaces
      description: |
        The counts cover the key-value and etcd requests that clients have sent to each node since it started. Subtract two
        responses to get rates and quantiles. Each request calls every node, so use `/metrics` for monitoring.
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: The statistics of the nodes that responded.
          content:
            application/json:
              schema:
                type: object
                required: [latencyBucketsSeconds, nodes, keyspaces, unreachable]
                unevaluatedProperties: false
                properties:
                  latencyBucketsSeconds:
                    type: array
                    items: { type: number }
                    description: The upper bounds of the latency buckets.
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [name, uptimeSeconds, reads, writes]
                      unevaluatedProperties: false
                      properties:
                        name: { type: string }
                        uptimeSeconds: { type: number }
                        reads: { $ref: '#/components/schemas/RequestTotals' }
                        writes: { $ref: '#/components/schemas/RequestTotals' }
                  keyspaces:
                    type: array
                    items: { $ref: '#/components/schemas/KeyspaceUsage' }
                    description: In the order of their names. A deleted keyspace can remain for about a minute.
                  unreachable: { $ref: '#/components/schemas/Unreachable' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [restore]
      operationId: restoreStatus
      x-permission: monitor
      summary: Reports whether the cluster is empty, in use, being restored or restored
      description: |
        `empty`: no write was ever applied. `finishing`: all data is loaded, but only some shards are open.
      responses:
        '200':
          description: The state of the restore.
          content:
            application/json:
              schema:
                type: object
                required: [state]
                unevaluatedProperties: false
                properties:
                  state: { enum: [empty, in-use, restoring, finishing, restored] }
                  backupId: { type: string }
                  awaited: { const: true, description: The node runs with --await-restore. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/begin:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [restore]
      operationId: beginRestore
      x-permission: admin
      summary: Closes a new cluster to clients
      description: |
        Responds with 412 if the cluster has ever applied a write, or has begun another restore.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [versionFloor]
              unevaluatedProperties: false
              properties:
                versionFloor: { type: integer, minimum: 0, description: All restored versions are higher. }
                hasTtls: { type: boolean, deprecated: true, description: Has no effect. }
      responses:
        '204': { description: The step is complete. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/split:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [restore]
      operationId: splitForRestore
      x-permission: admin
      summary: Makes a shard start at each key
      description: |
        The keys must ascend.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [keys]
              unevaluatedProperties: false
              properties:
                keys:
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required: [key]
                    properties:
                      key: { type: string }
                      encoding: { $ref: '#/components/schemas/Encoding' }
      responses:
        '204': { description: The step is complete. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/load:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [restore]
      operationId: loadEntries
      x-permission: admin
      summary: Stores keys and values
      description: |
        Each key and each value follows its length in four big-endian bytes. The keys must ascend, and may span shards.
        The body has at most 1 MiB, unless it holds only one entry.
      requestBody:
        required: true
        content:
          application/octet-stream: {}
      responses:
        '204': { description: The step is complete. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/count:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - { name: start, in: query, schema: { type: string } }
      - { name: end, in: query, schema: { type: string } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [restore]
      operationId: countRestored
      x-permission: admin
      summary: Counts the restored keys
      description: |
        If the response has `next`, repeat the request with its decoded bytes as `start`, and add the counts.
      responses:
        '200':
          description: The number of keys.
          content:
            application/json:
              schema:
                type: object
                required: [count]
                unevaluatedProperties: false
                properties:
                  count: { type: integer, minimum: 0 }
                  next: { type: string, contentEncoding: base64 }
                  encoding: { const: base64 }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/policy:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [restore]
      operationId: loadPolicy
      x-permission: admin
      summary: Adds the roles, users and unexpired tokens of a backup
      description: |
        The body is the policy as a backup stores it. The change is atomic, and removes nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [revision, roles, users, tokens]
              unevaluatedProperties: false
              properties:
                revision: { type: integer }
                roles: { type: array, items: { type: object } }
                users: { type: array, items: { type: object } }
                tokens: { type: array, items: { type: object } }
                cutoffs: { type: array, items: { type: object } }
      responses:
        '204': { description: The step is complete. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/restore/finish:
    parameters:
      - $ref: '#/components/parameters/backupId'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [restore]
      operationId: finishRestore
      x-permission: admin
      summary: Opens the restored cluster to clients
      description: |
        From then on, no shard accepts entries.
      responses:
        '204': { description: The step is complete. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: listKeyspaces
      x-permission: monitor
      summary: Lists the keyspaces by name
      description: Without `partial`, it fails unless each keyspace has a quorum.
      parameters:
        - { name: partial, in: query, description: Names the keyspaces that do not respond instead of failing., schema: { type: boolean } }
      responses:
        '200':
          description: The keyspaces.
          content:
            application/json:
              schema:
                type: object
                required: [keyspaces]
                unevaluatedProperties: false
                properties:
                  keyspaces: { type: array, items: { $ref: '#/components/schemas/Keyspace' } }
                  unavailable:
                    type: array
                    description: Only with `partial`. These keyspaces are not in the other list.
                    items:
                      type: object
                      required: [name, shardId, reason]
                      unevaluatedProperties: false
                      properties:
                        name: { $ref: '#/components/schemas/KeyspaceName' }
                        shardId: { $ref: '#/components/schemas/Id' }
                        reason: { type: string }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    post:
      tags: [keyspaces]
      operationId: createKeyspace
      x-permission: admin
      summary: Creates a keyspace
      description: Responds with 412 if the keyspace exists, unless it has the source in `from` or is replaced. Only a request with `from` is idempotent.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/KeyspaceSettings'
              unevaluatedProperties: false
              required: [name]
              properties:
                name: { $ref: '#/components/schemas/KeyspaceName' }
                from:
                  type: object
                  description: Keeps the keyspace closed until it has been loaded and opened.
                  required: [source, revision]
                  unevaluatedProperties: false
                  properties:
                    source: { type: string, pattern: '^[ -~]{1,256}$', description: 'Identifies the content, so that only the same import can resume.' }
                    revision: { type: integer, minimum: 0, description: The revision of the content. The keyspace starts above it. }
                replace:
                  type: boolean
                  description: |
                    If the keyspace is open, it goes on serving, and the loads of `from` fill a replacement. `open` switches to it and applies the
                    given settings. An unfinished replacement is resumed if it has this source, and is otherwise discarded. Responds with 503 while
                    an earlier content is being deleted.
                restores:
                  type: array
                  description: With `from`, the ids of earlier restores to remember. They are ignored below cluster version 18.
                  items: { type: string, pattern: '^[!-~]{1,64}$' }
                clientAuthorities:
                  type: string
                  description: With `from`, the client authorities in PEM. A replacement ignores them. It needs cluster version 18.
                readOnly:
                  type: boolean
                  description: With `from`, the keyspace opens read-only. A replacement ignores it. It needs cluster version 18.
                owner:
                  $ref: '#/components/schemas/KeyspaceOwner'
                  description: An empty keyspace then starts at a high revision. With `from`, it opens released, and a replacement ignores the owner.
      responses:
        '201':
          description: The new keyspace.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Keyspace' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: getKeyspace
      x-permission: authenticated
      summary: The settings, size and revision of a keyspace
      description: Needs `monitor`, or the permission for this keyspace.
      responses:
        '200':
          description: The keyspace.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Keyspace' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [keyspaces]
      operationId: deleteKeyspace
      x-permission: admin
      summary: Deletes a keyspace with all its keys, and every permission for it
      description: Not idempotent. The name is free afterwards, or before cluster version 18 once the keyspace is no longer listed.
      responses:
        '204': { description: The keyspace is closed. The deletion of its data may continue. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/configure:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: configureKeyspace
      x-permission: admin
      summary: Changes the given settings of a keyspace
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/KeyspaceSettings'
              unevaluatedProperties: false
              properties:
                readOnly: { type: boolean, description: 'Stops all writes, lease expiries and compactions, or allows them again.' }
                authEnabled: { type: boolean, description: "Like etcd's `AuthEnable` and `AuthDisable`. It adds a missing user `root`, without a password." }
                clientAuthorities: { type: string, maxLength: 16384, description: 'The authorities in PEM whose client certificates this keyspace accepts. They imply `authEnabled`. An empty string removes them.' }
                owner:
                  description: Null removes the owner.
                  oneOf: [{ $ref: '#/components/schemas/KeyspaceOwner' }, { type: 'null' }]
                revokeLogins: { type: boolean, description: 'Erases all passwords and client authorities, and disables authentication. It needs cluster version 18.' }
      responses:
        '200':
          description: The changed keyspace.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Keyspace' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/keys:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - { name: revision, in: query, description: The revision of the first page., schema: { type: integer, minimum: 0 } }
      - { name: after, in: query, description: The last key of the previous page., schema: { type: string } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspace
      x-permission: authenticated
      summary: Reads one page of keys, of about 1 MiB
      description: |
        The first page has neither `revision` nor `after`, and is read at the newest revision. The leader keeps that revision for a
        minute after each page. Responds with 410 if it is lost nevertheless. Needs `admin`, or the permission for this keyspace.
      responses:
        '200':
          description: |
            The revision, one byte that is 1 on the last page, the number of keys, and the keys in order. Each has its key and its
            value, each after its size, then its create revision, mod revision, version and signed lease id. Counts and sizes have
            four big-endian bytes, and the other numbers eight.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/leases:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspaceLeases
      x-permission: authenticated
      summary: Reads the current leases
      description: Needs `admin`, or the permission for this keyspace.
      responses:
        '200':
          description: The number of leases, and the signed id and the TTL in seconds of each. Numbers are encoded as in a page of keys.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/users:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspaceUsers
      x-permission: authenticated
      summary: Reads the keyspace's own users and roles, with their password hashes
      description: Needs `admin`, or the permission for this keyspace.
      responses:
        '200':
          description: A `KeyspaceAuth` of `proto/matrixkv/v1/keyspace.proto`. It is empty without users and roles.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/authorities:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspaceAuthorities
      x-permission: authenticated
      summary: Reads the keyspace's client authorities
      description: Needs `admin`, or the permission for this keyspace.
      responses:
        '200':
          description: The certificates.
          content:
            application/json:
              schema:
                type: object
                required: [clientAuthorities]
                properties:
                  clientAuthorities: { type: string, description: In PEM. Empty if there are none. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/cluster:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: identifyKeyspaceCluster
      x-permission: authenticated
      summary: Identifies the cluster to the backup of a keyspace
      description: The keyspace need not exist. Needs `monitor`, or the permission for this keyspace.
      responses:
        '200':
          description: The cluster.
          content:
            application/json:
              schema:
                type: object
                required: [clusterId]
                properties:
                  clusterId: { type: string }
                  instanceId: { type: string, description: Differs between clusters with the same id. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/head:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspaceHead
      x-permission: authenticated
      summary: Reads the newest revision of an open keyspace
      description: The read is linearizable. Needs `monitor`, or the permission for this keyspace.
      responses:
        '200':
          description: The revision.
          content:
            application/json:
              schema:
                type: object
                required: [clusterId, historyId, revision, at]
                properties:
                  clusterId: { type: string }
                  instanceId: { type: string, description: Differs between clusters with the same id. }
                  historyId: { type: string, description: 'Changes when the keyspace is created again, or its cluster recovered.' }
                  revision: { type: integer }
                  at: { type: integer, description: "The node's time after the read, in milliseconds since 1970." }
                  epochs:
                    type: array
                    description: |
                      The newest 32 epochs, oldest first. Each leader begins one with a random id, so a revision and its epoch identify the
                      whole history up to that revision. The id of the revisions before cluster version 18 is all zeros.
                    items:
                      type: object
                      required: [id, revision]
                      properties:
                        id: { type: string, pattern: '^[0-9a-f]{16}$' }
                        revision: { type: integer, description: The first revision of the epoch. }
                  configTag: { type: string, description: Changes with anything that a backup holds besides keys and leases. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/changes:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - { name: revision, in: query, required: true, description: The first revision., schema: { type: integer, minimum: 1 } }
      - { name: skip, in: query, description: The number of its changes on earlier pages., schema: { type: integer, minimum: 0 } }
      - { name: last, in: query, required: true, description: The last revision., schema: { type: integer, minimum: 1 } }
      - { name: epoch, in: query, description: The id of the epoch that `last` must belong to., schema: { type: string, pattern: '^[0-9a-f]{16}$' } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readKeyspaceChanges
      x-permission: authenticated
      summary: Reads one page of changes, of about 1 MiB
      description: Responds with 410 if the first change is compacted, or if `last` is no revision of `epoch`. Needs `admin`, or the permission for this keyspace.
      responses:
        '200':
          description: |
            `revision` and `skip` of the next page, the leases of the changes that have not ended, and the changes in their order. They
            are encoded like leases and keys, and a deletion has version 0.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/load:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/keyspaceSource'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: loadKeyspace
      x-permission: admin
      summary: Stores leases and keys in a loading keyspace
      description: |
        The body is a list of leases and a list of keys, encoded as they are read: at most 2,000 in all, with 3 MiB of keys and values,
        or 10 MiB for a single key.
        A key is skipped if it exists, or if its lease was not loaded. The request is idempotent. Only a replacement is subject to the quota.
      requestBody:
        required: true
        content:
          application/octet-stream: {}
      responses:
        '204': { description: The content is stored. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/amend:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/keyspaceSource'
      - { name: sequence, in: query, required: true, description: Counts the amendments of the keyspace., schema: { type: integer, minimum: 1 } }
      - { name: revision, in: query, required: true, description: No key is newer. The keyspace starts above it., schema: { type: integer, minimum: 0 } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: amendKeyspace
      x-permission: admin
      summary: Replaces or deletes leases and keys of a loading keyspace
      description: |
        The body and its limits are those of a load. A key with version 0 is deleted. A lease with a TTL of 0 ends, unless it still has keys.
        A repeated `sequence` has no effect, and a gap responds with 412.
      requestBody:
        required: true
        content:
          application/octet-stream: {}
      responses:
        '204': { description: The changes are stored. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/loaded:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/keyspaceSource'
      - { name: after, in: query, description: The last key of the previous page., schema: { type: string } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keyspaces]
      operationId: readLoadingKeyspace
      x-permission: admin
      summary: Reads one page of a loading keyspace, as it is now
      responses:
        '200':
          description: A page, encoded like that of an open keyspace.
          content:
            application/octet-stream: {}
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/give-up:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: giveUpKeyspace
      x-permission: admin
      summary: Deletes a keyspace that has lost its quorum
      description: It responds with 412 until the keyspace has had no leader for 20 s.
      responses:
        '204': { description: The name is free. The replicas of the keyspace are deleted when their nodes return. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/discard:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/keyspaceSource'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: discardKeyspace
      x-permission: admin
      summary: Deletes a keyspace only if it is still loading from this source
      description: If an open keyspace has a replacement from this source, it deletes only that.
      responses:
        '204': { description: The deletion has begun. The request is idempotent. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/keyspaces/{name}/open:
    parameters:
      - $ref: '#/components/parameters/keyspaceName'
      - $ref: '#/components/parameters/keyspaceSource'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [keyspaces]
      operationId: openKeyspace
      x-permission: admin
      summary: Opens a loaded keyspace to clients, and starts the TTLs of its leases
      description: If an open keyspace has a replacement from this source, it switches to that, or responds with 412 if it does not fit.
      requestBody:
        description: Users and roles, as `/users` returns them. They apply unless the keyspace has its own.
        content:
          application/octet-stream: {}
      responses:
        '204': { description: The keyspace is open. The request is idempotent. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/whoami:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [auth]
      operationId: whoami
      x-permission: authenticated
      summary: The user, roles and permissions of the credentials in this request
      responses:
        '200':
          description: Without `--auth`, the only field is `authEnabled`.
          content:
            application/json:
              schema:
                type: object
                required: [authEnabled]
                unevaluatedProperties: false
                properties:
                  authEnabled: { type: boolean }
                  user:
                    type: string
                    description: The user name, or the URI of an admin, monitor or node certificate.
                  method: { type: string, enum: [token, service-account, certificate] }
                  roles: { type: array, items: { type: string } }
                  permissions: { type: array, items: { $ref: '#/components/schemas/Permission' } }
                  expiresAt: { type: string, description: 'When the credentials expire, in ISO 8601.' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/status:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [auth]
      operationId: authStatus
      x-permission: monitor
      summary: Which nodes check credentials
      description: |
        The node asks every other node directly, so the request works without a Prophet leader.
      responses:
        '200':
          description: The status of each node that responded.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/AuthStatus' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/protection:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [auth]
      operationId: unprotect
      x-permission: admin
      summary: Lets nodes without --auth serve clients again
      description: |
        Clears the record that all nodes have run with `--auth`. It returns when all nodes run with `--auth`, and
        each has restarted or a day has passed. The request works without a Prophet leader.
      responses:
        '200':
          description: The record is cleared.
          content:
            application/json:
              schema:
                type: object
                required: [pendingNodes]
                unevaluatedProperties: false
                properties:
                  pendingNodes:
                    type: array
                    items: { type: string }
                    description: The nodes that have not confirmed the change. They learn of it when they connect.
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/roles:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [auth]
      operationId: listRoles
      x-permission: admin
      summary: Lists the roles and their permissions
      responses:
        '200':
          description: The roles, sorted by name.
          content:
            application/json:
              schema:
                type: object
                required: [roles]
                unevaluatedProperties: false
                properties:
                  roles: { type: array, items: { $ref: '#/components/schemas/Role' } }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/roles/{name}:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [auth]
      operationId: deleteRole
      x-permission: admin
      summary: Deletes a role and revokes it from its users
      description: |
        Responds with 404 if the role does not exist.
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/roles/{name}/grant:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [auth]
      operationId: grantPermissions
      x-permission: admin
      summary: Grants permissions to a role
      description: |
        Creates the role if it does not exist. The request is idempotent.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Permissions' }
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/roles/{name}/revoke:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [auth]
      operationId: revokePermissions
      x-permission: admin
      summary: Revokes permissions from a role
      description: |
        Each permission must match a granted one exactly. Otherwise the response is 404, and nothing is revoked.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/Permissions' }
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/users:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [auth]
      operationId: listUsers
      x-permission: admin
      summary: Lists the users and their roles
      responses:
        '200':
          description: The users, sorted by name.
          content:
            application/json:
              schema:
                type: object
                required: [users]
                unevaluatedProperties: false
                properties:
                  users: { type: array, items: { $ref: '#/components/schemas/User' } }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/users/{name}:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [auth]
      operationId: deleteUser
      x-permission: admin
      summary: Deletes a user and its tokens
      description: |
        Responds with 404 if the user does not exist.
      parameters:
        - name: ownRole
          in: query
          description: First deletes the role with the user's name, if only this user has it. Repeat the request after a failure.
          schema: { type: boolean }
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/users/{name}/grant:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [auth]
      operationId: grantRoles
      x-permission: admin
      summary: Grants roles to a user
      description: |
        Creates the user if it does not exist, even with an empty list. Responds with 404 if a role does not exist.
        The request is idempotent. A Kubernetes service account is the user `system:serviceaccount:NAMESPACE:NAME`.
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: '#/components/schemas/RoleNames' }
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/users/{name}/revoke:
    parameters:
      - $ref: '#/components/parameters/policyName'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [auth]
      operationId: revokeRoles
      x-permission: admin
      summary: Revokes roles from a user
      description: |
        `permissions` are first revoked from the role with the user's name, which only this user may have.
        If the user lacks one of the roles or permissions, the response is 404, and nothing is revoked.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [roles]
              unevaluatedProperties: false
              properties:
                roles: { type: array, maxItems: 64, items: { $ref: '#/components/schemas/PolicyName' } }
                permissions: { type: array, maxItems: 256, items: { $ref: '#/components/schemas/Permission' } }
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/tokens:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [auth]
      operationId: listTokens
      x-permission: admin
      summary: Lists the API tokens, without their secrets
      description: |
        An expired token is removed by the first change a week after its expiry, or earlier if the policy is full.
      parameters:
        - name: user
          in: query
          description: Lists only the tokens of this user. Responds with 404 if the user does not exist.
          schema: { $ref: '#/components/schemas/PolicyName' }
      responses:
        '200':
          description: The tokens, oldest first.
          content:
            application/json:
              schema:
                type: object
                required: [tokens]
                unevaluatedProperties: false
                properties:
                  tokens: { type: array, items: { $ref: '#/components/schemas/Token' } }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
    post:
      tags: [auth]
      operationId: createToken
      x-permission: admin
      summary: Creates an API token
      description: |
        Every request creates a new token. Responds with 404 if the user does not exist.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user]
              unevaluatedProperties: false
              properties:
                user: { $ref: '#/components/schemas/PolicyName' }
                description: { type: string, maxLength: 256, default: '' }
                ttlSeconds: { type: integer, minimum: 1, maximum: 315360000, default: 7776000 }
      responses:
        '201':
          description: The token. The cluster keeps only a hash of the secret, and cannot show it again.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PolicyRevision'
                required: [token, id, expiresAt]
                unevaluatedProperties: false
                properties:
                  token: { type: string, pattern: '^mkv_' }
                  id: { $ref: '#/components/schemas/TokenId' }
                  expiresAt: { type: string, description: An RFC 3339 time. }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/auth/tokens/{id}:
    parameters:
      - { name: id, in: path, required: true, schema: { $ref: '#/components/schemas/TokenId' } }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    delete:
      tags: [auth]
      operationId: deleteToken
      x-permission: admin
      summary: Revokes an API token
      description: |
        Responds with 404 if the token does not exist.
      responses:
        '200': { $ref: '#/components/responses/PolicyChange' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/health:
    get:
      tags: [health]
      operationId: getHealth
      x-permission: monitor
      summary: Returns the health checks of this node
      description: Returns 200 even if the node is unhealthy. Use /livez and /readyz for probes.
      responses:
        '200':
          description: All checks.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Health' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/options:
    get:
      tags: [health]
      operationId: getOptions
      x-permission: monitor
      summary: Returns the options that this node was started with
      responses:
        '200':
          description: The options from flags and environment variables, by the name of the flag. Defaults are omitted.
          content:
            application/json:
              schema:
                type: object
                required: [options]
                unevaluatedProperties: false
                properties:
                  options: { type: object, additionalProperties: { type: string } }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /livez:
    get:
      tags: [health]
      operationId: livez
      security: []
      summary: Liveness probe
      description: >-
        Depends only on this node, not on a quorum or on Prophet. With `--auth`, both probes list their checks only for
        a caller with the permission `monitor`.
      parameters:
        - $ref: '#/components/parameters/verbose'
      responses:
        '200': { $ref: '#/components/responses/Well' }
        '503': { $ref: '#/components/responses/Unwell' }
        default: { $ref: '#/components/responses/Error' }
  /readyz:
    get:
      tags: [health]
      operationId: readyz
      security: []
      summary: Readiness probe
      description: >-
        The node is ready if its replicas are open, its store has joined the cluster and is not draining, its disk has
        space for deletes, and it is not shutting down. Warnings do not fail the probe. For example, it is only a
        warning if Prophet has no leader, because shards with a quorum serve without one.
      parameters:
        - $ref: '#/components/parameters/verbose'
      responses:
        '200': { $ref: '#/components/responses/Well' }
        '503': { $ref: '#/components/responses/Unwell' }
        default: { $ref: '#/components/responses/Error' }
  /metrics:
    get:
      tags: [health]
      operationId: getMetrics
      x-permission: monitor
      summary: Returns Prometheus metrics
      responses:
        '200':
          description: The metrics in the Prometheus text format.
          content:
            text/plain:
              schema: { type: string }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
  /v1/openapi.yaml:
    get:
      tags: [health]
      operationId: getDescription
      security: []
      summary: Returns this OpenAPI document
      responses:
        '200':
          description: This document.
          content:
            application/yaml:
              schema: { type: string }
        default: { $ref: '#/components/responses/Error' }
  /console:
    get:
      tags: [console]
      operationId: redirectToConsole
      security: []
      summary: Redirects to /console/
      responses:
        '302': { $ref: '#/components/responses/ConsoleRedirect' }
        default: { $ref: '#/components/responses/Error' }
  /console/:
    get:
      tags: [console]
      operationId: getConsole
      security: []
      summary: Returns the page of the web console
      responses:
        '200':
          description: The page.
          content:
            text/html: {}
        default: { $ref: '#/components/responses/Error' }
  /console/{file}:
    get:
      tags: [console]
      operationId: getConsoleFile
      security: []
      summary: Returns a file of the web console
      parameters:
        - { name: file, in: path, required: true, schema: { type: string } }
      responses:
        '200':
          description: The file. File names can change in any release.
          content:
            text/javascript: {}
            text/css: {}
            text/plain: {}
            image/svg+xml: {}
        default: { $ref: '#/components/responses/Error' }
  /:
    get:
      tags: [health]
      operationId: listRoutes
      security: []
      summary: Lists all routes
      description: A browser, recognized by its `Accept` and `User-Agent` headers, is redirected to the web console.
      responses:
        '302': { $ref: '#/components/responses/ConsoleRedirect' }
        '200':
          description: Every route with a one-line summary.
          content:
            application/json:
              schema:
                type: object
                required: [name, openapi, routes]
                unevaluatedProperties: false
                properties:
                  name: { type: string }
                  openapi: { type: string }
                  routes:
                    type: array
                    items:
                      type: object
                      required: [method, path, summary]
                      unevaluatedProperties: false
                      properties:
                        method: { type: string, enum: [GET, PUT, POST, DELETE] }
                        path: { type: string }
                        summary: { type: string }
        default: { $ref: '#/components/responses/Error' }
  /set:
    post:
      tags: [ancestor]
      operationId: set
      x-permission: write
      summary: Writes a key
      description: |
        Differs from the original in two ways: a malformed body writes nothing, and a failure has an error status
        instead of 200. The content type of the request is ignored. `If-Match` and `If-None-Match` work here and on
        `/delete` as they do for `PUT /v1/kv/{key}`. Both reject a field or parameter that looks like a condition, a
        TTL, a lease or a dry run, and ignore other unknown ones.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key, value]
              properties:
                key: { type: string }
                value: { type: string }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        '401': { $ref: '#/components/responses/KeyError' }
        '403': { $ref: '#/components/responses/KeyError' }
        default: { $ref: '#/components/responses/KeyError' }
  /delete:
    post:
      tags: [ancestor]
      operationId: delete
      x-permission: write
      summary: Deletes a key, and succeeds even if it does not exist
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [key]
              properties:
                key: { type: string }
      responses:
        '200': { $ref: '#/components/responses/Done' }
        '401': { $ref: '#/components/responses/KeyError' }
        '403': { $ref: '#/components/responses/KeyError' }
        default: { $ref: '#/components/responses/KeyError' }
  /get:
    get:
      tags: [ancestor]
      operationId: get
      x-permission: read
      summary: Reads a key
      parameters:
        - name: key
          in: query
          required: true
          schema: { type: string }
      responses:
        '200':
          description: |
            The value, or `"value":""` and `"found":false` if the key does not exist. A value that is not valid
            UTF-8 is returned in base64, with `"encoding":"base64"`.
          content:
            application/json:
              schema:
                type: object
                required: [key, value, found, error]
                unevaluatedProperties: false
                properties:
                  key: { type: string }
                  value: { type: string }
                  encoding: { $ref: '#/components/schemas/Encoding' }
                  found: { type: boolean }
                  error: { type: string, const: '' }
        '401': { $ref: '#/components/responses/KeyError' }
        '403': { $ref: '#/components/responses/KeyError' }
        default: { $ref: '#/components/responses/KeyError' }
  /shards:
    get:
      tags: [ancestor]
      operationId: shards
      x-permission: monitor
      summary: Lists shards and their replicas
      parameters:
        - name: local
          in: query
          description: Any non-empty value, even `false`, lists only the shards on this node.
          schema: { type: string }
      responses:
        '200':
          description: |
            If there are no shards, the list is empty, whereas the original returned `"shards":null`. The range and
            the epoch are additions.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/AncestorShards' }
        '401': { $ref: '#/components/responses/Unauthenticated' }
        '403': { $ref: '#/components/responses/Forbidden' }
        default: { $ref: '#/components/responses/Error' }
components:
  securitySchemes:
    bearerToken:
      type: http
      scheme: bearer
      description: An API token (`mkv_...`), or the token of a Kubernetes service account.
    clientCertificate:
      type: mutualTLS
      description: A certificate from `mkv certs`. It applies to requests without an Authorization header.
  parameters:
    backupId:
      name: backupId
      in: query
      required: true
      description: Identifies the backup, so that only the same backup can resume a restore.
      schema: { type: string, pattern: '^[!-~]{1,128}$' }
    timeout:
      name: timeout
      in: query
      description: The request timeout in milliseconds. Takes precedence over the X-Timeout-Ms header.
      schema: { type: integer, minimum: 1, maximum: 60000, default: 10000 }
    timeoutHeader:
      name: X-Timeout-Ms
      in: header
      schema: { type: integer, minimum: 1, maximum: 60000 }
    ifMatch:
      name: If-Match
      in: header
      description: 'With an entity tag, writes only if the key has exactly that version. With `*`, writes only if the key exists.'
      schema: { type: string, pattern: '^(\*|"[1-9][0-9]*")$' }
    prefix:
      name: prefix
      in: query
      description: Selects the keys that start with these percent-encoded bytes.
      schema: { type: string }
    start:
      name: start
      in: query
      description: The inclusive lower bound, as percent-encoded bytes.
      schema: { type: string }
    end:
      name: end
      in: query
      description: The exclusive upper bound, as percent-encoded bytes.
      schema: { type: string }
    continue:
      name: continue
      in: query
      description: The `next` token of the previous response. Repeat all other parameters unchanged.
      schema: { type: string }
    id:
      name: id
      in: path
      required: true
      schema: { $ref: '#/components/schemas/Id' }
    leaseId: { name: id, in: path, required: true, schema: { $ref: '#/components/schemas/LeaseId' } }
    snapshotId: { name: id, in: path, required: true, schema: { type: string, pattern: '^[0-9a-f]{32}$' } }
    keyspaceName: { name: name, in: path, required: true, schema: { $ref: '#/components/schemas/KeyspaceName' } }
    keyspaceSource: { name: source, in: query, required: true, description: The source with which the keyspace was created., schema: { type: string } }
    policyName:
      name: name
      in: path
      required: true
      schema: { $ref: '#/components/schemas/PolicyName' }
    memberName:
      name: name
      in: path
      required: true
      schema: { $ref: '#/components/schemas/NodeName' }
    memberId:
      name: id
      in: query
      description: |
        The member's id from `GET /v1/cluster`. The request has no effect if the name now has another id, so a
        request with an id is safe to retry.
      schema: { $ref: '#/components/schemas/Id' }
    verbose:
      name: verbose
      in: query
      description: Also lists the checks that pass.
      schema: { type: boolean, default: false }
  headers:
    ETag:
      description: The version of the key, in quotes.
      schema: { type: string, pattern: '^"[1-9][0-9]*"$' }
  responses:
    Error:
      description: The request failed. See `code`.
      headers:
        Retry-After:
          description: The number of seconds to wait before a retry. Sent with 429 and 503.
          schema: { type: string }
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
    Unauthenticated:
      description: The credentials are missing, invalid or expired (`UNAUTHENTICATED`).
      headers:
        WWW-Authenticate:
          schema: { type: string }
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
    Forbidden:
      description: The caller lacks the permission (`PERMISSION_DENIED`), or the request is cross-site (`UNSUPPORTED`).
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
    PreconditionFailed:
      description: The precondition failed, and nothing was written. The response contains the current version.
      headers:
        ETag: { $ref: '#/components/headers/ETag' }
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
            required: [version]
            properties:
              version: { $ref: '#/components/schemas/Version' }
    Lease:
      description: The lease is alive.
      content:
        application/json:
          schema:
            type: object
            required: [lease, ttlMs]
            unevaluatedProperties: false
            properties:
              lease: { $ref: '#/components/schemas/LeaseId' }
              ttlMs: { type: integer, minimum: 1000 }
    WatchStream:
      description: |
        A stream of results. An idle watch gets a result without events about every 10 seconds. The stream ends with an
        `Error`: after `HISTORY_GONE` start a new watch, and after a retryable error resume with the last token.
      content:
        application/x-ndjson:
          schema:
            description: One object on each line.
            oneOf:
              - $ref: '#/components/schemas/WatchResult'
              - $ref: '#/components/schemas/Error'
        text/event-stream:
          schema:
            type: string
            description: |
              Sent if `Accept` names it. Each result is the `data` of an event whose `id` is the token. The error is the
              `data` of an event of type `error`. In place of status 429, 503 or 504, a GET gets a stream with only
              the error, so that an `EventSource` reconnects.
    KeyError:
      description: The request failed. See `code`.
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
            required: [key]
            properties:
              key: { type: string, description: Empty if the key could not be parsed. }
    Done:
      description: The write was applied.
      content:
        application/json:
          schema:
            type: object
            required: [key, error]
            unevaluatedProperties: false
            properties:
              key: { type: string }
              error: { type: string, const: '' }
    MemberChange:
      description: Prophet has accepted the request. `GET /v1/cluster` shows the progress.
      content:
        application/json:
          schema:
            type: object
            required: [action, name]
            unevaluatedProperties: false
            properties:
              action: { type: string, enum: [add, remove, replace] }
              name: { $ref: '#/components/schemas/NodeName' }
              address: { type: string, description: The normalized address of an added member. }
    PolicyChange:
      description: |
        The change is committed, and every node except the pending ones uses it. A change is rejected with 412
        if it would exceed a limit: 256 permissions per role,
        64 roles per user, 4 MiB in total.
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/PolicyRevision'
            unevaluatedProperties: false
    ConsoleRedirect:
      description: A redirect to the web console.
      content:
        text/plain: {}
    Well:
      description: The probe passed.
      content:
        text/plain:
          schema: { type: string }
    Unwell:
      description: The probe failed. The body lists the reasons.
      content:
        text/plain:
          schema: { type: string }
  schemas:
    Error:
      type: object
      required: [error, code, retry, outcome]
      properties:
        error: { type: string, minLength: 1, description: A human-readable message. Its wording can change in any release. }
        code:
          type: string
          enum:
            - INVALID_ARGUMENT
            - NOT_FOUND
            - TOO_LARGE
            - PRECONDITION_FAILED
            - NOT_LEADER
            - SHARD_NOT_FOUND
            - EPOCH_NOT_MATCH
            - SESSION_EXPIRED
            - STORE_MISMATCH
            - STORE_REMOVED
            - LEFT_BEHIND
            - UNAUTHENTICATED
            - PERMISSION_DENIED
            - OVERLOADED
            - UNAVAILABLE
            - TIMEOUT
            - CANCELLED
            - OUTCOME_UNKNOWN
            - DISK_FULL
            - UNSUPPORTED
            - INTERNAL
            - HISTORY_GONE
            - SNAPSHOT_GONE
        retry:
          type: string
          enum: ['no', later, elsewhere]
          description: 'Retry advice: do not retry, retry after a backoff, or retry at once on another node.'
        outcome:
          type: string
          enum: [not-applied, unknown]
    Id: { type: integer, minimum: 1, maximum: 9007199254740991 }
    Count: { type: integer, minimum: 0 }
    Version:
      type: integer
      minimum: 0
      description: Increases with every write of a key. 0 means that the key does not exist.
    Encoding:
      type: string
      const: base64
      description: Present if the byte strings of this object are in base64, and absent if they are text.
    LeaseId: { type: string, pattern: '^[A-Za-z0-9._-]+$', description: The id that the grant returned. }
    LeaseStatus:
      type: object
      required: [lease, name, ttlMs, remainingMs]
      properties:
        lease: { $ref: '#/components/schemas/LeaseId' }
        name: { type: string }
        encoding: { $ref: '#/components/schemas/Encoding' }
        ttlMs: { type: integer, minimum: 1000, description: The TTL of the grant. }
        remainingMs: { type: integer, minimum: 1, description: The approximate time until the lease expires. }
    WatchResult:
      type: object
      required: [events, token, listing]
      unevaluatedProperties: false
      properties:
        events:
          type: array
          items:
            type: object
            required: [type, key, value, version]
            unevaluatedProperties: false
            properties:
              type: { type: string, enum: [put, delete] }
              key: { type: string }
              value: { type: string, description: Empty for a delete. }
              encoding: { $ref: '#/components/schemas/Encoding' }
              version: { $ref: '#/components/schemas/Version' }
              initial: { const: true, description: 'Present if the put reports a key that existed, and not a change.' }
              expired: { const: true, description: Present if the key was deleted because its TTL or lease expired. }
        token: { type: string, description: Resumes the watch after this result. }
        listing: { type: boolean, description: True while `initial` has not reported all keys yet. }
    Written:
      type: object
      required: [version, existed]
      unevaluatedProperties: false
      properties:
        version: { $ref: '#/components/schemas/Version' }
        existed: { type: boolean }
    BatchedWrite:
      type: object
      required: [type, key]
      unevaluatedProperties: false
      properties:
        type: { type: string, enum: [put, delete] }
        key: { type: string }
        value: { type: string, description: Only for a put. }
        ttlMs: { type: integer, minimum: 1, maximum: 315360000000, description: Only for a put. Excludes `lease`. }
        lease:
          $ref: '#/components/schemas/LeaseId'
          description: Only for a put. All puts of a batch that name a lease must name the same one.
        keepTtl: { type: boolean, description: Only for a put. The key keeps its TTL or lease. An absent key fails the batch with 404. }
        encoding:
          type: string
          enum: [text, base64]
          default: text
          description: The encoding of the key and the value.
        if: { $ref: '#/components/schemas/BatchCondition' }
    Counter:
      type: string
      pattern: '^(0|-?[1-9][0-9]{0,18})$'
      description: A signed 64-bit integer in decimal. It is a string, because many JSON parsers round numbers above 2^53.
    Increment:
      type: object
      required: [key]
      properties:
        key: { type: string }
        encoding: { type: string, enum: [text, base64], default: text }
        by:
          default: 1
          oneOf:
            - { type: integer, minimum: -9007199254740991, maximum: 9007199254740991 }
            - $ref: '#/components/schemas/Counter'
        ttlMs: { type: integer, minimum: 1, maximum: 315360000000, description: For a new key. An existing key keeps its TTL or lease. }
    BatchedIncrement:
      $ref: '#/components/schemas/Increment'
      type: object
      required: [type]
      unevaluatedProperties: false
      properties:
        type: { type: string, const: increment }
    BatchedCheck:
      type: object
      description: A precondition on a key that the batch does not write.
      required: [type, key, if]
      unevaluatedProperties: false
      properties:
        type: { type: string, const: check }
        key: { type: string }
        encoding:
          type: string
          enum: [text, base64]
          default: text
          description: The encoding of the key.
        if: { $ref: '#/components/schemas/BatchCondition' }
    RangeCheck:
      type: object
      description: |
        Holds while the keys that a page of `/v1/read` covers, and their versions, are unchanged. A batch may have 64, and
        must also write a key. Only `conditionHeld` of its result has a meaning.
      required: [type, start, end, digest]
      unevaluatedProperties: false
      properties:
        type: { type: string, const: check-range }
        start: { type: string }
        end: { type: string }
        encoding: { type: string, enum: [text, base64], default: text, description: The encoding of the bounds. }
        digest: { type: string, pattern: '^[0-9a-f]{64}$' }
    ReadSnapshot:
      type: object
      required: [snapshot]
      unevaluatedProperties: false
      properties:
        snapshot: { type: string }
    BatchCondition:
      description: The key must be absent, be present, or have this version.
      oneOf:
        - { type: string, enum: [absent, present] }
        - { type: integer, minimum: 1 }
    BatchResult:
      type: object
      required: [applied, results]
      properties:
        applied: { type: boolean }
        results:
          type: array
          description: One result per entry, in request order. That of a check has the key's current version.
          items:
            type: object
            required: [conditionHeld, existed, version]
            unevaluatedProperties: false
            properties:
              conditionHeld: { type: boolean, description: Whether the precondition of this entry held. True if it had none. }
              existed: { type: boolean, description: Whether the key existed before the batch. }
              value:
                $ref: '#/components/schemas/Counter'
                description: For an increment in a batch that was applied, the counter after it.
              version: { $ref: '#/components/schemas/Version' }
    Item:
      type: object
      required: [key, version]
      unevaluatedProperties: false
      properties:
        key: { type: string }
        value: { type: string }
        encoding: { $ref: '#/components/schemas/Encoding' }
        version: { $ref: '#/components/schemas/Version' }
        ttlMs: { type: integer, minimum: 1, description: The approximate time until the key expires. Present only if it has a TTL. }
        leased: { const: true, description: Present only if the key is deleted when a lease ends. }
    Page:
      type: object
      required: [items]
      unevaluatedProperties: false
      properties:
        items:
          type: array
          items: { $ref: '#/components/schemas/Item' }
        next:
          type: string
          description: An opaque continuation token. Present if more keys may follow.
    NodeName:
      type: string
      pattern: '^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$'
    PolicyName:
      type: string
      maxLength: 340
      pattern: '^[A-Za-z0-9][A-Za-z0-9_.:@-]*$'
    PolicyRevision:
      type: object
      required: [revision, pendingNodes]
      properties:
        revision: { type: integer, description: A revision of the policy that includes the change. }
        pendingNodes:
          type: array
          items: { type: string }
          description: |
            The nodes that are unreachable, or that run with --auth and have not confirmed the revision. They use the
            previous policy until they reach Prophet, for at most --auth-max-age.
    Permission:
      oneOf:
        - type: object
          required: [type, prefix]
          unevaluatedProperties: false
          properties:
            type: { enum: [read, write] }
            prefix: { type: string, description: At most 4096 bytes. An empty prefix covers all keys. }
            encoding: { enum: [text, base64], default: text }
        - type: object
          required: [type, name]
          unevaluatedProperties: false
          properties:
            type: { enum: [keyspace] }
            name:
              type: string
              maxLength: 58
              pattern: '^[a-z0-9]([a-z0-9-]*[a-z0-9])?$'
              description: The keyspace that the holder may use through the etcd API. It need not exist.
        - type: object
          required: [type]
          unevaluatedProperties: false
          properties:
            type: { enum: [monitor, admin] }
    Permissions:
      type: object
      required: [permissions]
      unevaluatedProperties: false
      properties:
        permissions: { type: array, maxItems: 256, items: { $ref: '#/components/schemas/Permission' } }
    RoleNames:
      type: object
      required: [roles]
      unevaluatedProperties: false
      properties:
        roles: { type: array, maxItems: 64, items: { $ref: '#/components/schemas/PolicyName' } }
    Role:
      type: object
      required: [name, permissions]
      unevaluatedProperties: false
      properties:
        name: { $ref: '#/components/schemas/PolicyName' }
        permissions: { type: array, items: { $ref: '#/components/schemas/Permission' } }
    User:
      type: object
      required: [name, roles]
      unevaluatedProperties: false
      properties:
        name: { $ref: '#/components/schemas/PolicyName' }
        roles: { type: array, items: { $ref: '#/components/schemas/PolicyName' } }
    TokenId:
      type: string
      pattern: '^[0-9a-f]{16}$'
    Token:
      type: object
      required: [id, user, description, createdAt, expiresAt]
      unevaluatedProperties: false
      properties:
        id: { $ref: '#/components/schemas/TokenId' }
        user: { $ref: '#/components/schemas/PolicyName' }
        description: { type: string }
        createdAt: { type: string, description: An RFC 3339 time. }
        expiresAt: { type: string, description: An RFC 3339 time. }
    AuthStatus:
      type: object
      required: [nodes, unreachable]
      unevaluatedProperties: false
      properties:
        revision: { type: integer, description: Prophet's revision of the policy. Absent if no leader responded. }
        protected: { const: true, description: Present if nodes without `--auth` reject all clients. }
        nodes:
          type: array
          items:
            type: object
            required: [name, authEnabled, tlsMode, isUnprotected]
            unevaluatedProperties: false
            properties:
              name: { type: string }
              authEnabled: { type: boolean }
              tlsMode:
                enum: ['off', prefer, require, unknown]
              isUnprotected:
                type: boolean
                description: A port listens beyond loopback with neither --auth nor --unprotected, which only release 0.2.0 allows.
              revision: { type: integer, description: The revision that the node uses. Absent if it has no policy. }
              tlsWarning:
                type: string
                description: The warning of the node's `tls` health check, such as a certificate that expires soon.
        unreachable: { type: array, items: { type: string } }
    Draining:
      type: object
      required: [storeId, draining]
      unevaluatedProperties: false
      properties:
        storeId: { $ref: '#/components/schemas/Id' }
        draining: { type: boolean }
    Epoch:
      type: object
      required: [generation, confVersion]
      unevaluatedProperties: false
      properties:
        generation: { $ref: '#/components/schemas/Count' }
        confVersion: { $ref: '#/components/schemas/Count' }
    KeyspaceName: { type: string, maxLength: 58, pattern: '^[a-z0-9]([a-z0-9-]*[a-z0-9])?$' }
    KeyspaceOwner:
      type: object
      description: The operator records the `MatrixKVKeyspace` of a keyspace here. It needs cluster version 18.
      required: [uid, firstUid, released]
      unevaluatedProperties: false
      properties:
        uid: { type: string, maxLength: 64 }
        firstUid: { type: string, maxLength: 64, description: 'The uid of the first owner, which an adoption keeps.' }
        released: { type: boolean, description: 'The owner is gone, so the keyspace accepts none of its own passwords, tokens and authorities.' }
    KeyspaceSettings:
      type: object
      properties:
        quotaBytes:
          type: integer
          minimum: 65536
          maximum: 8589934592
          description: The limit on the keys and values of all stored revisions. A new keyspace has 2 GiB by default.
        retentionMs:
          type: integer
          minimum: 0
          description: Older revisions are compacted. At least 1000, or 0 for no automatic compaction. A new keyspace has one hour by default.
        maxRequestBytes:
          type: integer
          minimum: 1572864
          maximum: 10485760
          description: The limit on the size of an etcd request in protobuf. The minimum is the default.
        maxTxnOps:
          type: integer
          minimum: 128
          maximum: 1024
          description: The limit on the comparisons of a transaction, and on the operations of each branch. The minimum is the default.
    Keyspace:
      $ref: '#/components/schemas/KeyspaceSettings'
      required: [name, phase, source, quotaBytes, retentionMs, revision, compactedRevision, sizeBytes, liveBytes, keys, leases, shardId]
      unevaluatedProperties: false
      properties:
        name: { $ref: '#/components/schemas/KeyspaceName' }
        phase: { type: string, enum: [loading, open, deleting], description: Only an open keyspace serves clients. }
        source: { type: string, description: 'What it was restored or copied from, or empty.' }
        revision: { type: integer }
        readOnly: { type: boolean }
        auth:
          type: object
          description: Absent if the keyspace never had an owner, or its own users, roles or client authorities.
          required: [enabled, users, roles, clientAuthorities]
          unevaluatedProperties: false
          properties:
            enabled: { type: boolean }
            users: { type: integer }
            roles: { type: integer }
            clientAuthorities: { type: array, items: { type: string }, description: Their SHA-256 fingerprints. }
        owner: { $ref: '#/components/schemas/KeyspaceOwner' }
        restores:
          type: array
          description: The ids of the newest 256 finished restores, oldest first. Absent if there are none.
          items: { type: string }
        replacement:
          type: object
          description: What an unfinished replacement has loaded so far.
          required: [source, keys, leases]
          unevaluatedProperties: false
          properties:
            source: { type: string }
            keys: { type: integer }
            leases: { type: integer }
        compactedRevision: { type: integer }
        sizeBytes: { type: integer, description: What counts against the quota. }
        liveBytes: { type: integer, description: The part of the size that no compaction frees. }
        full: { $ref: '#/components/schemas/KeyspaceLimits' }
        indexBytes: { type: integer, description: What counts against the limit on the index. }
        indexLimitBytes: { type: integer, description: 'An eighth of the quota, and at least 16 MiB.' }
        oversizedPutBytes: { type: integer, description: Present if the put of a stored key would exceed `maxRequestBytes`. It is the size of the largest such put. }
        keys: { type: integer }
        leases: { type: integer }
        shardId: { $ref: '#/components/schemas/Id' }
    KeyspaceLimits:
      type: array
      description: |
        The limits at which the keyspace rejects new data: its quota, the limit on its index, the number of its leases, or the index memory or
        the disk of a node. It is empty unless the keyspace is full.
      items: { type: string, enum: [quota, index, leases, memory, disk, share] }
    ShardKeyspace:
      type: string
      description: |
        The name of the shard's keyspace, which may have been deleted. It is empty for the one shard that is reserved for further
        keyspaces, and absent for a shard of native keys. Shards with this field come last, and their `start` equals their `end`.
    Shard:
      type: object
      required: [id, start, end, epoch, replicas, leaderStoreId, sizeBytes, keys]
      unevaluatedProperties: false
      properties:
        id: { $ref: '#/components/schemas/Id' }
        start: { type: string, description: Inclusive. Empty means the start of the key space. }
        end: { type: string, description: Exclusive. Empty means the end of the key space. }
        encoding: { $ref: '#/components/schemas/Encoding' }
        keyspace: { $ref: '#/components/schemas/ShardKeyspace' }
        epoch: { $ref: '#/components/schemas/Epoch' }
        replicas:
          type: array
          items:
            type: object
            required: [replicaId, storeId, role]
            unevaluatedProperties: false
            properties:
              replicaId: { $ref: '#/components/schemas/Id' }
              storeId: { $ref: '#/components/schemas/Id' }
              role: { type: string, enum: [voter, learner] }
        leaderStoreId:
          $ref: '#/components/schemas/Count'
          description: 0 if no leader is known.
        sizeBytes: { $ref: '#/components/schemas/Count' }
        keys: { $ref: '#/components/schemas/Count' }
        load:
          type: object
          description: The request rates of the last seconds. Absent for a shard without recent requests, and in a list of local replicas.
          required: [readsPerSecond, writesPerSecond, isUnsplittable]
          unevaluatedProperties: false
          properties:
            readsPerSecond: { $ref: '#/components/schemas/Count' }
            writesPerSecond: { $ref: '#/components/schemas/Count' }
            isUnsplittable: { type: boolean, description: 'The shard causes most of the load of a busy node, and no split would divide it.' }
            splitObstacle:
              type: string
              description: Why the shard does not split although it is hot. A later release may add values.
              examples: [hot-key, moving-keys, wide-batches, keyspace, not-saturated, balanced, replicated-writes, no-idle-cpu]
            hotKey:
              type: object
              description: A key that gets at least a quarter of a hot shard's requests. Absent unless the caller may read it.
              required: [key]
              unevaluatedProperties: false
              properties:
                key: { type: string }
                encoding: { const: base64 }
    Store:
      type: object
      required: [id, name, address, httpAddress, state, shards, leaders, sizeBytes, lastHeartbeatMs, version, labels, blockedBy, capacityBytes, freeBytes, diskLevel, damagedReplicas, incarnation]
      unevaluatedProperties: false
      properties:
        id: { $ref: '#/components/schemas/Id' }
        name: { type: string }
        address: { type: string, description: The peer address of the node. }
        httpAddress: { type: string, description: The client address of the node. }
        state: { type: string, enum: [up, disconnected, down, draining, removed] }
        shards: { $ref: '#/components/schemas/Count' }
        leaders: { $ref: '#/components/schemas/Count' }
        sizeBytes: { $ref: '#/components/schemas/Count' }
        lastHeartbeatMs: { type: number, description: Milliseconds since its last heartbeat. }
        version: { type: string }
        labels: { type: object, additionalProperties: { type: string } }
        blockedBy: { type: string, description: Why the drain is blocked. Empty if it is not. }
        capacityBytes: { type: integer, minimum: 0, description: The size of the volume. 0 before the first heartbeat. }
        freeBytes: { $ref: '#/components/schemas/Count' }
        diskLevel:
          type: string
          enum: [roomy, crowded, full, exhausted]
          description: |
            A `crowded` store receives no new replicas. A `full` store rejects new data but accepts deletes. An
            `exhausted` store has also released its ballast file, and stops writing when even deletes have no space.
        damagedReplicas:
          $ref: '#/components/schemas/Count'
          description: The number of corrupt replicas on the store that are quarantined and not yet replaced.
        incarnation: { $ref: '#/components/schemas/Count', description: 'Increases each time the node starts, and while it runs.' }
    Safety:
      type: object
      required: [storeId, canRestart, canForget, blockers, warnings]
      unevaluatedProperties: false
      properties:
        storeId: { $ref: '#/components/schemas/Id' }
        canRestart:
          type: boolean
          description: The store can go offline temporarily. All its shards keep a quorum, and no other store is offline. A keyspace that has had no leader for 30 s while its remaining stores ran is only a warning.
        canForget:
          type: boolean
          description: The disk of the store can be destroyed. All its shards have a quorum on other stores.
        blockers:
          type: array
          description: Human-readable reasons why either operation is unsafe.
          items: { type: string }
        warnings:
          type: array
          description: Human-readable side effects of a restart that do not block it.
          items: { type: string }
    Cluster:
      type: object
      required: [clusterId, version, bootstrapped, maxReplicas, prophet, stores, storesUp, shards, shardsUnderReplicated, underReplicatedShardIds, shardsWithoutLeader, damagedReplicas, clusterVersion, clusterVersionBlockedBy]
      unevaluatedProperties: false
      properties:
        clusterId: { type: string }
        version: { type: string }
        clusterVersion:
          type: integer
          minimum: 1
          description: Prophet raises it when every node supports a higher one.
        clusterVersionBlockedBy:
          type: string
          description: Why the cluster version has not been raised yet. Empty if it is up to date.
        warnings:
          type: array
          description: Human-readable warnings about limits that the cluster is approaching, about slow stores, and about options in which Prophet's members differ.
          items: { type: string }
        bootstrapped: { type: boolean }
        maxReplicas: { $ref: '#/components/schemas/Count' }
        prophet:
          type: object
          required: [leader, term, members]
          unevaluatedProperties: false
          properties:
            leader: { type: string, description: The node name of the leader. Empty if unknown. }
            term: { $ref: '#/components/schemas/Count' }
            members:
              type: array
              items:
                type: object
                required: [name, address, id, state]
                unevaluatedProperties: false
                properties:
                  name: { type: string, description: Listed twice while the member is being replaced. }
                  address: { type: string }
                  id: { $ref: '#/components/schemas/Id', description: A replaced member gets a new id. }
                  state:
                    type: string
                    enum: [voter, learner, pending, leaving]
                    description: |
                      A `pending` member waits for its node, a `learner` is catching up, and a `leaving` member is being removed.
                  isUp: { type: boolean, description: Whether the leader can reach the member. Absent if unknown. }
                  isCaughtUp: { type: boolean, description: The member responds and has all but the latest log entries. }
        stores: { $ref: '#/components/schemas/Count' }
        storesUp: { $ref: '#/components/schemas/Count' }
        shards: { $ref: '#/components/schemas/Count' }
        shardsUnderReplicated: { $ref: '#/components/schemas/Count' }
        underReplicatedShardIds:
          type: array
          description: The ids of up to ten under-replicated shards.
          items: { $ref: '#/components/schemas/Id' }
        shardsWithoutLeader: { $ref: '#/components/schemas/Count' }
        quotaBytes:
          $ref: '#/components/schemas/Count'
          description: The sum of the keyspaces' quotas. Release 0.2.0 omits it.
        capacityBytes:
          $ref: '#/components/schemas/Count'
          description: The data that fits in 90 % of the volumes with all its replicas, or 0 if unknown. The quotas may exceed it. Release 0.2.0 omits it.
        isRepairPaused:
          type: boolean
          description: The circuit breaker pauses re-replication, because too many stores are down.
        damagedReplicas:
          type: array
          description: Up to 100 corrupt replicas. Each store reports its full count.
          items:
            type: object
            required: [shardId, replicaId, storeId, blockedBy]
            unevaluatedProperties: false
            properties:
              shardId:
                $ref: '#/components/schemas/Count'
                description: 0 is Prophet's Raft group.
              replicaId:
                $ref: '#/components/schemas/Count'
                description: 0 if the store does not know the id.
              storeId: { $ref: '#/components/schemas/Id' }
              blockedBy: { type: string, description: Why the replica is not being replaced. Empty while the replacement runs. }
    Event:
      type: object
      required: [id, time, type, severity, message]
      unevaluatedProperties: false
      properties:
        id: { type: string }
        time: { type: string, description: "RFC 3339, from the clock of Prophet's leader." }
        type:
          type: string
          description: |
            One of `prophet-elected`, `store-joined`, `store-up`, `store-disconnected`, `store-down`, `store-slow`,
            `store-recovered`, `store-draining`,
            `store-drain-cancelled`, `store-removed`, `shard-split`, `shard-merged`, `operation-started`, `operation-finished`,
            `operation-failed`, `repair-paused`, `repair-resumed` and `keyspace-given-up`. Later releases may add types.
        severity: { type: string, enum: [info, warning] }
        message: { type: string, description: What happened. The wording can change. }
        reason: { type: string, description: Why it happened. The wording can change. }
        shardId: { $ref: '#/components/schemas/Id' }
        storeId:
          $ref: '#/components/schemas/Id'
          description: The store that changed, or that an operation adds a replica to.
    RequestTotals:
      type: object
      required: [requests, errors, latency]
      unevaluatedProperties: false
      properties:
        requests: { $ref: '#/components/schemas/Count' }
        errors:
          $ref: '#/components/schemas/Count'
          description: Server failures. A missing key, a failed precondition and an invalid request are not among them.
        rejected:
          $ref: '#/components/schemas/Count'
          description: The requests that were invalid or not allowed, such as writes to a read-only keyspace.
        latency:
          type: array
          items: { $ref: '#/components/schemas/Count' }
          description: The number of requests in each bucket (not cumulative), and finally those above the last bound.
    KeyspaceUsage:
      type: object
      description: The sums over the nodes that responded. The rates cover the last 5 to 10 seconds.
      required: [name, requestsPerSecond, threadShare, memoryBytes, watches]
      unevaluatedProperties: false
      properties:
        name: { type: string }
        requestsPerSecond: { type: number, minimum: 0 }
        threadShare: { type: number, minimum: 0, description: Seconds of thread time per second. }
        memoryBytes: { $ref: '#/components/schemas/Count' }
        watches: { $ref: '#/components/schemas/Count' }
        full: { $ref: '#/components/schemas/KeyspaceLimits', description: Absent unless its leader reports that it is full. }
    Unreachable:
      type: array
      items: { type: string }
      description: The nodes that did not respond within 750 ms.
    Health:
      type: object
      required: [storeId, live, ready, checks]
      unevaluatedProperties: false
      properties:
        storeId: { $ref: '#/components/schemas/Count' }
        live: { type: boolean }
        ready: { type: boolean }
        tls:
          type: object
          required: [mode]
          unevaluatedProperties: false
          properties:
            mode: { type: string, enum: ['off', prefer, require] }
            notAfter:
              type: string
              description: When the node's certificate expires, in ISO 8601. Absent if the mode is `off`.
            fingerprint:
              type: string
              description: The SHA-256 fingerprint of the node's certificate. Absent if the mode is `off`.
            authorities:
              type: array
              items: { type: string }
              description: The SHA-256 fingerprints of the certificates in `ca.crt`. Absent if the mode is `off`.
        auth:
          type: object
          required: [enabled]
          unevaluatedProperties: false
          properties:
            enabled: { type: boolean, description: Whether the node runs with `--auth`. }
            protected: { const: true, description: Present if nodes without `--auth` reject all clients. }
        checks:
          type: array
          items:
            type: object
            required: [name, ok, problem]
            unevaluatedProperties: false
            properties:
              name: { type: string }
              ok: { type: boolean }
              problem: { type: string, description: Empty if the check passes. }
              warning: { type: string, description: A problem that does not fail the check. }
    AncestorShards:
      type: object
      required: [store-id, shards]
      unevaluatedProperties: false
      properties:
        store-id: { $ref: '#/components/schemas/Count' }
        shards:
          type: array
          items:
            type: object
            required: [shard-id, replicas, start, end, epoch]
            unevaluatedProperties: false
            properties:
              shard-id: { $ref: '#/components/schemas/Id' }
              replicas:
                type: array
                items:
                  type: object
                  required: [replica-id, store-id, role]
                  unevaluatedProperties: false
                  properties:
                    replica-id: { $ref: '#/components/schemas/Id' }
                    store-id: { $ref: '#/components/schemas/Id' }
                    role: { type: string, enum: [L, F], description: Leader or follower. }
              keyspace: { $ref: '#/components/schemas/ShardKeyspace' }
              start: { type: string }
              end: { type: string }
              encoding: { $ref: '#/components/schemas/Encoding' }
              epoch:
                type: object
                required: [generation, conf-version]
                unevaluatedProperties: false
                properties:
                  generation: { $ref: '#/components/schemas/Count' }
                  conf-version: { $ref: '#/components/schemas/Count' }
