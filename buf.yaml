version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  except:
    - SERVICE_SUFFIX # The service is named KV, not KVService
  ignore:
    - proto/etcd # The names are etcd's
    - proto/grpc # The names are gRPC's
breaking:
  use:
    - WIRE_JSON
