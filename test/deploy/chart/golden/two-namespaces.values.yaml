# For a user with permissions in these namespaces only, with the Prometheus Operator installed.
watchNamespaces: [orders, carts]
crds: {install: false}
rbac: {readNodes: false, extendUserRoles: false}
deletionProtection: {install: false}
monitoring: {podMonitors: Always, podMonitorLabels: {release: prometheus}, dashboard: false}
test: {cluster: demo}
