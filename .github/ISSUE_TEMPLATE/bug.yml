name: Bug report
description: MatrixKV does not do what its manual says. For a vulnerability, follow SECURITY.md instead.
labels: [bug]
body:
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the steps to reproduce it, and the exact error message.
    validations: {required: true}
  - type: input
    id: environment
    attributes:
      label: Version and environment
      description: The output of `mkv --version`, and how you run it (Kubernetes, systemd or `mkv local`).
    validations: {required: true}
  - type: textarea
    id: bundle
    attributes:
      label: Debug bundle and logs
      description: >-
        Attach the archive that `mkv debug bundle` creates, and the logs of the affected nodes. On Kubernetes, run
        `kubectl exec demo-data-0 -- mkv debug bundle - > matrixkv-debug.tar.gz`. The bundle has no values, tokens
        or private keys. It does have names and addresses, so review it before you make it public.
