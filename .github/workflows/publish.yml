# CONTRIBUTING.md describes the variables and secrets.
name: Publish
on:
  push:
    tags: ['v[0-9]*']
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: .ci/in-debian .ci/release "$IMAGE_REPOSITORY" --source-url "https://github.com/$GITHUB_REPOSITORY"
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
      - uses: actions/upload-artifact@v4
        with: {name: release, path: release}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: e2e-diagnostics
          path: /var/tmp/e2e-diagnostics.tar.gz
          if-no-files-found: ignore

  # A separate job, so that no dependency runs where the secrets are.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write # For npm's trusted publishing and provenance.
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with: {name: release, path: release}
      - uses: actions/setup-node@v6
        with:
          node-version: 26 # Trusted publishing needs npm 11.5.1 or later.
      - run: scripts/release/publish.sh release "$GITHUB_REF_NAME"
        env:
          REGISTRY_USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
          CHART_PATH: ${{ vars.CHART_PATH }}
          NPM_REGISTRY: ${{ vars.NPM_REGISTRY }}
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
