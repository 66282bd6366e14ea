name: Release tests
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        # The whole plan exceeds the six hours that a hosted job may take.
        part: [1/4, 2/4, 3/4, 4/4]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build earlier commits.
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: /var/tmp/kind-node/bin
          key: kubernetes-${{ hashFiles('test/e2e/node-image/**', 'test/deploy/operator/kstatus/**') }}
      - run: .ci/in-debian .ci/nightly --part ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: always()
        with: {name: endurance-plots, path: /var/tmp/kind-node/endurance-*.html, if-no-files-found: ignore}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: e2e-diagnostics-${{ strategy.job-index }}
          path: /var/tmp/e2e-diagnostics.tar.gz
          if-no-files-found: ignore
