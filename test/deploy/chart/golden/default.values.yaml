# The defaults, except for the CRD and the dashboards, which are long and have their own tests.
crds: {install: false}
monitoring: {dashboard: false}
