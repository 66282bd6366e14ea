name: Gate
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: gate-${{ github.head_ref || github.sha }}
  cancel-in-progress: true
jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier commits.
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: /var/tmp/kind-node/bin
          key: kubernetes-${{ hashFiles('test/e2e/node-image/**', 'test/deploy/operator/kstatus/**') }}
      - run: .ci/in-debian .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: e2e-diagnostics
          path: /var/tmp/e2e-diagnostics.tar.gz
          if-no-files-found: ignore
