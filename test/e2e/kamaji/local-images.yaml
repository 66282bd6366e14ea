# Kamaji 1.0.0 accepts Kubernetes up to 1.30.2, and always pulls its kube-apiserver. The local cluster has no registry, so this
# gives the pods of each control plane the images that its Nodes have.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: kamaji-local-images}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    objectSelector:
      matchExpressions: [{key: kamaji.clastix.io/name, operator: Exists}]
    resourceRules:
      - {apiGroups: [''], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >
          Object{spec: Object.spec{containers: object.spec.containers.map(each, Object.spec.containers{
            name: each.name, image: "registry.k8s.io/" + each.name + ":v1.34.4", imagePullPolicy: "Never"
          })}}
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: kamaji-local-images}
spec: {policyName: kamaji-local-images}
