# The HTTP API of a MatrixKV node. src/node/server/openapi.test.ts holds this file against the
# server: every route is here, everything here is a route, and real answers fit these schemas.
openapi: 3.1.0
info:
  title: MatrixKV
  version: '1'
  license: { name: Apache-2.0, identifier: Apache-2.0 }
  description: |
    A distributed, strongly consistent key-value store. Any node answers any request: it finds the
    leader of the shard itself. Reads and writes are linearizable.

    **Keys** are 1 to 4096 bytes, **values** 0 bytes to 1 MiB (the node's `--value-bytes-max`, at most
    8 MiB). Keys are ordered as unsigned bytes.

    **Errors** are JSON `{error, code, retry, outcome}`. Look at `code` and not at the text.
    `outcome: unknown` means that a write may have happened, or may yet happen.

    **HEAD** is answered wherever GET is. **Deadlines**: every request may carry `?timeout=` or
    `X-Timeout-Ms`, 1 to 60000 milliseconds; the default is 10000.

    **Caches** on the way keep no answer but a value, and have to ask each time whether it is still the newest.

    **Browsers**: a page of another site is refused with 403. So is a request to a node on 127.0.0.1 whose `Host`
    is a name that a stranger could have pointed there. Proxies that pass on the name that users call them by
    need it in the node's `--http-names`.

    **Bytes in JSON** are written as text where they are valid UTF-8. Where they are not, the object
    that holds them says `"encoding":"base64"`, and all its byte strings are in base64. A JSON body is UTF-8, with or
    without a byte-order mark, or UTF-16 with one.
servers:
  - url: http://127.0.0.1:8080
tags:
  - name: keys
  - name: cluster
  - name: health
  - name: ancestor
    description: The routes of the original MatrixKV. Text only; new programs use /v1.
paths:
  /v1/kv/{key}:
    parameters:
      - name: key
        in: path
        required: true
        description: |
          The key as percent-encoded bytes: `%FF`, `%2F` and `%00` are fine, and a slash may stand as it
          is. Most clients rewrite the segments `.` and `..`, also as `%2E`, before they send: use gRPC for
          the keys `.` and `..`, and encode slashes as `%2F` in keys like `a/../b`.
        schema: { type: string }
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [keys]
      operationId: getKey
      summary: The value of a key
      parameters:
        - name: If-Match
          in: header
          description: Versions that the client wants, as entity tags; answers 412 for others, and 400 for a tag without quotes.
          schema: { type: string, examples: ['"17"'] }
        - name: If-None-Match
          in: header
          description: Versions that the client has already, as entity tags; answers 304 for these.
          schema: { type: string, examples: ['"17"'] }
      responses:
        '200':
          description: The value, byte for byte.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/octet-stream: {}
        '304':
          description: The client has the newest version.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
        '404': { $ref: '#/components/responses/Error' }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        default: { $ref: '#/components/responses/Error' }
    put:
      tags: [keys]
      operationId: putKey
      summary: Writes a key
      description: |
        The body is the whole value, byte for byte, of any content type and coding, neither of which is kept. A
        part of a value (`Content-Range`) is refused.
      parameters:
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
          description: The key was there and has a new value.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Written' }
        '201':
          description: The key was absent and is there now.
          headers:
            ETag: { $ref: '#/components/headers/ETag' }
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Written' }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        '507':
          description: The disks of the shard are nearly full. Nothing was written; keys can still be deleted.
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Error'
                unevaluatedProperties: false
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [keys]
      operationId: deleteKey
      summary: Removes a key
      parameters:
        - $ref: '#/components/parameters/ifMatch'
      responses:
        '204':
          description: The key is not there any more.
          headers:
            X-Existed:
              description: Whether it was there before.
              schema: { type: string, enum: ['true', 'false'] }
            X-Version:
              description: The version of the deletion.
              schema: { type: string }
        '412': { $ref: '#/components/responses/PreconditionFailed' }
        default: { $ref: '#/components/responses/Error' }
  /v1/kv:
    get:
      tags: [keys]
      operationId: scanKeys
      summary: Keys in order, page by page
      description: |
        `prefix`, `start` and `end` narrow the range together. Each page is linearizable by itself; a scan
        of several pages is not one snapshot. A page may have fewer items than `limit`, even none, and
        still be followed by another: only a missing `next` means the end.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - name: limit
          in: query
          schema: { type: integer, minimum: 1, maximum: 1000, default: 100 }
        - name: reverse
          in: query
          description: Begin with the highest key.
          schema: { type: boolean, default: false }
        - name: keysOnly
          in: query
          description: Leave the values out.
          schema: { type: boolean, default: false }
        - name: encoding
          in: query
          description: '`base64` writes every item in base64, text or not.'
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
        default: { $ref: '#/components/responses/Error' }
  /v1/batch:
    post:
      tags: [keys]
      operationId: writeBatch
      summary: Several writes, all of them or none
      description: |
        Each precondition is judged by what was there before the batch, and what is written has one version.
        All keys must lie in one shard: `INVALID_ARGUMENT` says which do not. Shards are split by size, so be
        ready to write them one by one. Keys and values together may be as large as one value.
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
                  maxItems: 1024
                  description: Each of another key.
                  items: { $ref: '#/components/schemas/BatchedWrite' }
            example:
              writes:
                - { type: put, key: job/7, value: done, if: 17 }
                - { type: delete, key: queue/7 }
      responses:
        '200':
          description: Everything is written.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/BatchResult' }
        '412':
          description: Nothing was written, as a precondition does not hold; tells the current versions.
          content:
            application/json:
              schema:
                allOf:
                  - $ref: '#/components/schemas/Error'
                  - $ref: '#/components/schemas/BatchResult'
                unevaluatedProperties: false
        default: { $ref: '#/components/responses/Error' }
  /v1/count:
    get:
      tags: [keys]
      operationId: countKeys
      summary: How many keys there are
      description: |
        `prefix`, `start` and `end` narrow the range together. One answer covers about 100,000 keys or a second of
        work; with a `next` the rest is still to be counted. Each shard is counted as it is at one moment.
      parameters:
        - $ref: '#/components/parameters/prefix'
        - $ref: '#/components/parameters/start'
        - $ref: '#/components/parameters/end'
        - $ref: '#/components/parameters/continue'
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: So many keys, up to `next`.
          content:
            application/json:
              schema:
                type: object
                required: [count]
                unevaluatedProperties: false
                properties:
                  count: { $ref: '#/components/schemas/Count' }
                  next: { type: string, description: Opaque; there when there may be more. }
        default: { $ref: '#/components/responses/Error' }
  /v1/cluster:
    get:
      tags: [cluster]
      operationId: getCluster
      summary: The cluster as a whole
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: What Prophet knows.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Cluster' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores:
    get:
      tags: [cluster]
      operationId: listStores
      summary: All stores
      parameters:
        - $ref: '#/components/parameters/timeout'
        - $ref: '#/components/parameters/timeoutHeader'
      responses:
        '200':
          description: All stores that were ever registered and not forgotten.
          content:
            application/json:
              schema:
                type: object
                required: [stores]
                unevaluatedProperties: false
                properties:
                  stores: { type: array, items: { $ref: '#/components/schemas/Store' } }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores/{id}/safety:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    get:
      tags: [cluster]
      operationId: getStoreSafety
      summary: Whether the cluster can do without a store
      description: |
        The answer is of this moment. Take one store at a time, and ask anew for the next when the last one
        serves again.
      responses:
        '200':
          description: What may be done with the store, and what stands against it.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Safety' }
        default: { $ref: '#/components/responses/Error' }
  /v1/stores/{id}/drain:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: drainStore
      summary: Moves every replica off a store
      description: |
        Refused when it could never end, for example when fewer stores than replicas would be left. How
        far it is, and what blocks it, shows in the list of stores.
      responses:
        '202':
          description: The store drains.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Draining' }
        default: { $ref: '#/components/responses/Error' }
    delete:
      tags: [cluster]
      operationId: cancelDrain
      summary: Stops draining a store
      responses:
        '200':
          description: The store serves again.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Draining' }
        default: { $ref: '#/components/responses/Error' }
  /v1/shards:
    get:
      tags: [cluster]
      operationId: listShards
      summary: All shards, or those with a replica on this node
      parameters:
        - name: local
          in: query
          schema: { type: boolean, default: false }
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
        default: { $ref: '#/components/responses/Error' }
  /v1/shards/{id}/leader:
    parameters:
      - $ref: '#/components/parameters/id'
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: transferLeader
      summary: Moves the leadership of a shard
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
          description: The replica on that store leads.
          content:
            application/json:
              schema:
                type: object
                required: [shardId, storeId]
                unevaluatedProperties: false
                properties:
                  shardId: { $ref: '#/components/schemas/Id' }
                  storeId: { $ref: '#/components/schemas/Id' }
        default: { $ref: '#/components/responses/Error' }
  /v1/prophet/members:
    parameters:
      - $ref: '#/components/parameters/timeout'
      - $ref: '#/components/parameters/timeoutHeader'
    post:
      tags: [cluster]
      operationId: addMember
      summary: Adds a member to Prophet
      description: |
        The member is `pending` until a node of that name starts with the role prophet and `--join`. It
        then becomes a `learner`, and a `voter` when it has caught up. Repeating the request is harmless.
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
                  description: Asserts that all founders now have `--join` in their configuration.
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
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
      summary: Removes a member from Prophet
      description: |
        Rejected for the last voter, and if the other voters that are up are no majority. The removal is
        complete when `GET /v1/cluster` no longer lists the member.
      parameters:
        - name: force
          in: query
          description: As for an addition.
          schema: { type: boolean, default: false }
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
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
      summary: Replaces a Prophet member that lost its disk
      description: |
        Removes the member, and adds its name and address again under a new id. Rejected while the
        member is up.
      responses:
        '202': { $ref: '#/components/responses/MemberChange' }
        default: { $ref: '#/components/responses/Error' }
  /v1/health:
    get:
      tags: [health]
      operationId: getHealth
      summary: How this node is
      description: Always 200 while the node answers at all; /livez and /readyz have the status.
      responses:
        '200':
          description: All checks.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/Health' }
        default: { $ref: '#/components/responses/Error' }
  /livez:
    get:
      tags: [health]
      operationId: livez
      summary: Whether the node should go on living
      description: Depends on nothing outside of the node, neither on a quorum nor on Prophet.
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
      summary: Whether the node can serve
      description: >-
        Its replicas are open, its store has joined the cluster and is not being drained, its disk has space for deletes, and it
        is not stopping. Warnings do not make it fail. One of them says that Prophet has no leader: data is served on
        without.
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
      summary: Numbers for Prometheus
      responses:
        '200':
          description: The text format of Prometheus.
          content:
            text/plain:
              schema: { type: string }
        default: { $ref: '#/components/responses/Error' }
  /v1/openapi.yaml:
    get:
      tags: [health]
      operationId: getDescription
      summary: This document
      responses:
        '200':
          description: This document.
          content:
            application/yaml:
              schema: { type: string }
        default: { $ref: '#/components/responses/Error' }
  /:
    get:
      tags: [health]
      operationId: listRoutes
      summary: The list of routes
      responses:
        '200':
          description: Every route with one line about it.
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
      summary: Writes a key
      description: |
        As in the original, with two repairs: a body that cannot be read writes nothing, and a failure has
        a status of its own instead of 200. The content type of the request does not matter. `If-Match` and
        `If-None-Match` count here and for `/delete` as they do for a PUT of the key.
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
        default: { $ref: '#/components/responses/KeyError' }
  /delete:
    post:
      tags: [ancestor]
      operationId: delete
      summary: Removes a key; removing a missing one succeeds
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
        default: { $ref: '#/components/responses/KeyError' }
  /get:
    get:
      tags: [ancestor]
      operationId: get
      summary: The value of a key
      parameters:
        - name: key
          in: query
          required: true
          schema: { type: string }
      responses:
        '200':
          description: |
            The value, or `"value":""` and `"found":false` when the key is absent. A value that is not text
            is in base64 and marked so.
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
        default: { $ref: '#/components/responses/KeyError' }
  /shards:
    get:
      tags: [ancestor]
      operationId: shards
      summary: All shards and who holds them
      parameters:
        - name: local
          in: query
          description: Any text but the empty one, even `false`, asks for the shards on this node only.
          schema: { type: string }
      responses:
        '200':
          description: |
            The original answered `"shards":null` where there are none; here it is an empty list. Range and
            epoch are new.
          content:
            application/json:
              schema: { $ref: '#/components/schemas/AncestorShards' }
        default: { $ref: '#/components/responses/Error' }
components:
  parameters:
    timeout:
      name: timeout
      in: query
      description: How long the request may take, in milliseconds. Goes before the header.
      schema: { type: integer, minimum: 1, maximum: 60000, default: 10000 }
    timeoutHeader:
      name: X-Timeout-Ms
      in: header
      schema: { type: integer, minimum: 1, maximum: 60000 }
    ifMatch:
      name: If-Match
      in: header
      description: 'A version as entity tag writes only over exactly that version, `*` over any.'
      schema: { type: string, pattern: '^(\*|"[1-9][0-9]*")$' }
    prefix:
      name: prefix
      in: query
      description: Keys that begin with these percent-encoded bytes.
      schema: { type: string }
    start:
      name: start
      in: query
      description: The lowest key, inclusive, as percent-encoded bytes.
      schema: { type: string }
    end:
      name: end
      in: query
      description: The highest key, exclusive, as percent-encoded bytes.
      schema: { type: string }
    continue:
      name: continue
      in: query
      description: The `next` of the answer before. All other parameters are given again.
      schema: { type: string }
    id:
      name: id
      in: path
      required: true
      schema: { $ref: '#/components/schemas/Id' }
    memberName:
      name: name
      in: path
      required: true
      schema: { $ref: '#/components/schemas/NodeName' }
    memberId:
      name: id
      in: query
      description: |
        The member's id from `GET /v1/cluster`. Nothing happens if the name has another id by now, so a
        request with an id is safe to repeat.
      schema: { $ref: '#/components/schemas/Id' }
    verbose:
      name: verbose
      in: query
      description: Also tells of the checks that are well.
      schema: { type: boolean, default: false }
  headers:
    ETag:
      description: The version of the key, in quotes.
      schema: { type: string, pattern: '^"[1-9][0-9]*"$' }
  responses:
    Error:
      description: It failed; see the code.
      headers:
        Retry-After:
          description: Seconds to wait, with 429 and 503.
          schema: { type: string }
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
    PreconditionFailed:
      description: The key has another version, which is told. Nothing was written.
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
    KeyError:
      description: It failed; see the code.
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
            unevaluatedProperties: false
            required: [key]
            properties:
              key: { type: string, description: Empty where it could not be read. }
    Done:
      description: It is done.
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
              address: { type: string, description: 'Of an added member, as it is stored.' }
    Well:
      description: Yes.
      content:
        text/plain:
          schema: { type: string }
    Unwell:
      description: No, and why.
      content:
        text/plain:
          schema: { type: string }
  schemas:
    Error:
      type: object
      required: [error, code, retry, outcome]
      properties:
        error: { type: string, minLength: 1, description: For people; may change at any time. }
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
            - OVERLOADED
            - UNAVAILABLE
            - TIMEOUT
            - CANCELLED
            - OUTCOME_UNKNOWN
            - DISK_FULL
            - UNSUPPORTED
            - INTERNAL
        retry:
          type: string
          enum: ['no', later, elsewhere]
          description: 'Whether to try again: never, after a pause, or at another node at once.'
        outcome:
          type: string
          enum: [not-applied, unknown]
    Id: { type: integer, minimum: 1, maximum: 9007199254740991 }
    Count: { type: integer, minimum: 0 }
    Version:
      type: integer
      minimum: 0
      description: Grows with every write of a key; 0 where it is absent.
    Encoding:
      type: string
      const: base64
      description: There when the byte strings beside it are in base64, absent when they are text.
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
        value: { type: string, description: Of a put only. }
        encoding:
          type: string
          enum: [text, base64]
          default: text
          description: How key and value are written.
        if:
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
          description: One for each write, in their order.
          items:
            type: object
            required: [conditionHeld, existed, version]
            unevaluatedProperties: false
            properties:
              conditionHeld: { type: boolean, description: Of this write; true when it had no precondition. }
              existed: { type: boolean, description: Whether the key was there before. }
              version: { $ref: '#/components/schemas/Version' }
    Page:
      type: object
      required: [items]
      unevaluatedProperties: false
      properties:
        items:
          type: array
          items:
            type: object
            required: [key, version]
            unevaluatedProperties: false
            properties:
              key: { type: string }
              value: { type: string }
              encoding: { $ref: '#/components/schemas/Encoding' }
              version: { $ref: '#/components/schemas/Version' }
        next:
          type: string
          description: Opaque; there when there may be more.
    NodeName:
      type: string
      pattern: '^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$'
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
    Shard:
      type: object
      required: [id, start, end, epoch, replicas, leaderStoreId, sizeBytes, keys]
      unevaluatedProperties: false
      properties:
        id: { $ref: '#/components/schemas/Id' }
        start: { type: string, description: Inclusive; empty is the lowest key. }
        end: { type: string, description: Exclusive; empty means no end. }
        encoding: { $ref: '#/components/schemas/Encoding' }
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
          description: 0 while no leader is known.
        sizeBytes: { $ref: '#/components/schemas/Count' }
        keys: { $ref: '#/components/schemas/Count' }
    Store:
      type: object
      required: [id, name, address, httpAddress, state, shards, leaders, sizeBytes, lastHeartbeatMs, version, labels, blockedBy, capacityBytes, freeBytes, diskLevel, damagedReplicas, incarnation]
      unevaluatedProperties: false
      properties:
        id: { $ref: '#/components/schemas/Id' }
        name: { type: string }
        address: { type: string, description: Where other nodes reach it. }
        httpAddress: { type: string, description: Where users reach it over HTTP. }
        state: { type: string, enum: [up, disconnected, down, draining, removed] }
        shards: { $ref: '#/components/schemas/Count' }
        leaders: { $ref: '#/components/schemas/Count' }
        sizeBytes: { $ref: '#/components/schemas/Count' }
        lastHeartbeatMs: { type: number, description: Milliseconds since its last heartbeat. }
        version: { type: string }
        labels: { type: object, additionalProperties: { type: string } }
        blockedBy: { type: string, description: 'Why a drain makes no progress; empty otherwise.' }
        capacityBytes: { type: integer, minimum: 0, description: 'Of its volume; 0 before its first heartbeat.' }
        freeBytes: { $ref: '#/components/schemas/Count' }
        diskLevel:
          type: string
          enum: [roomy, crowded, full, exhausted]
          description: |
            `crowded` gets no further replicas, `full` takes no new data but deletes, `exhausted` has also
            released its ballast, and stops writing when even deletes have no space.
        damagedReplicas:
          $ref: '#/components/schemas/Count'
          description: Replicas there that are out of service, as they are damaged, and not replaced yet.
        incarnation: { $ref: '#/components/schemas/Count', description: Grows with each start of its node, and while it runs. }
    Safety:
      type: object
      required: [storeId, canRestart, canForget, blockers, warnings]
      unevaluatedProperties: false
      properties:
        storeId: { $ref: '#/components/schemas/Id' }
        canRestart:
          type: boolean
          description: It may be away for a while. Every shard there keeps a majority, and no other store is away.
        canForget:
          type: boolean
          description: Its disk may be destroyed. Every shard there has a majority elsewhere.
        blockers:
          type: array
          description: What stands against either, in words.
          items: { type: string }
        warnings:
          type: array
          description: What a restart costs although nothing stands against it, in words.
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
          description: Prophet raises it when every node supports a higher one. Older releases omit it.
        clusterVersionBlockedBy:
          type: string
          description: Why the cluster version is not raised yet; empty when there is nothing to raise.
        bootstrapped: { type: boolean }
        maxReplicas: { $ref: '#/components/schemas/Count' }
        prophet:
          type: object
          required: [leader, term, members]
          unevaluatedProperties: false
          properties:
            leader: { type: string, description: Name of the node that leads; empty when unknown. }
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
                  id: { $ref: '#/components/schemas/Id', description: A replacement gets a new one. }
                  state:
                    type: string
                    enum: [voter, learner, pending, leaving]
                    description: |
                      `pending` waits for its node, `learner` is catching up, `leaving` is being removed.
                  isUp: { type: boolean, description: As the leader sees it; absent when it cannot tell. }
                  isCaughtUp: { type: boolean, description: 'It answers, and has all but the last entries.' }
        stores: { $ref: '#/components/schemas/Count' }
        storesUp: { $ref: '#/components/schemas/Count' }
        shards: { $ref: '#/components/schemas/Count' }
        shardsUnderReplicated: { $ref: '#/components/schemas/Count' }
        underReplicatedShardIds:
          type: array
          description: The first ten of them.
          items: { $ref: '#/components/schemas/Id' }
        shardsWithoutLeader: { $ref: '#/components/schemas/Count' }
        damagedReplicas:
          type: array
          description: The first hundred of them; each store says how many it has.
          items:
            type: object
            required: [shardId, replicaId, storeId, blockedBy]
            unevaluatedProperties: false
            properties:
              shardId:
                $ref: '#/components/schemas/Count'
                description: 0 is the group of Prophet.
              replicaId:
                $ref: '#/components/schemas/Count'
                description: 0 while its store does not know it.
              storeId: { $ref: '#/components/schemas/Id' }
              blockedBy: { type: string, description: Why it is not being replaced; empty while it is. }
    Health:
      type: object
      required: [storeId, live, ready, checks]
      unevaluatedProperties: false
      properties:
        storeId: { $ref: '#/components/schemas/Count' }
        live: { type: boolean }
        ready: { type: boolean }
        checks:
          type: array
          items:
            type: object
            required: [name, ok, problem]
            unevaluatedProperties: false
            properties:
              name: { type: string }
              ok: { type: boolean }
              problem: { type: string, description: Empty when it is ok. }
              warning: { type: string, description: What people should know although it is ok. }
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
