# The lock files and Go modules under test/ are left out: they pin the versions that compatibility is claimed for.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: {interval: weekly}
    groups:
      compatible:
        update-types: [minor, patch]
    ignore:
      # The Dockerfiles name the major version too.
      - {dependency-name: node, update-types: ['version-update:semver-major']}
      - {dependency-name: '@types/node', update-types: ['version-update:semver-major']}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
  - package-ecosystem: docker
    directory: /.ci
    schedule: {interval: monthly}
