{{- /*
The API server enforces these policies, so they work while no operator runs. They are removed
with the release: once the CRD is deleted, the policy for PVCs would reject every deletion.
*/ -}}
{{- define "operator.protectionMetadata" -}}
name: {{ include "operator.globalName" .root }}.{{ .name }}
labels:
  {{- include "operator.labels" .root | nindent 2 }}
{{- end }}

{{- /* A CEL string with the command that unprotects the cluster named by the given variable. */ -}}
{{- define "operator.unprotect" -}}
'kubectl patch mkv ' + {{ . }}.metadata.name + ' -n ' + {{ . }}.metadata.namespace
+ ' --type merge -p \'{"spec":{"deletionProtection":false}}\''
{{- end }}

{{- if .Values.deletionProtection.install }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "operator.protectionMetadata" (dict "root" . "name" "deletion-protection") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [matrixkv.io]
        apiVersions: ["*"]
        resources: [matrixkvclusters]
        operations: [DELETE]
  validations:
    - expression: "!oldObject.spec.?deletionProtection.orValue(false)"
      messageExpression: >-
        'spec.deletionProtection is true. To delete this cluster, first run: ' +
        {{- include "operator.unprotect" "oldObject" | nindent 8 }}
    # Orphaning deletes no PVC. A terminating namespace loses its PVCs anyway, and must not get stuck.
    - expression: >-
        oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenDeleted.orValue('Retain') != 'Retain'
        || !oldObject.?status.?volumesDeletedWithCluster.orValue(false)
        || request.?options.?propagationPolicy.orValue('') == 'Orphan'
        || namespaceObject.status.phase == 'Terminating'
      message: >-
        whenDeleted is Retain, but the PVCs still have owner references that would delete them with the
        cluster. Make sure that the operator is running and spec.paused is false, and retry when
        status.volumesDeletedWithCluster is false
---
# Evaluated once per MatrixKVCluster in the namespace: the request for a Namespace carries its own name
# as its namespace, which selects the parameters.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "operator.protectionMetadata" (dict "root" . "name" "namespace-protection") | nindent 2 }}
spec:
  # Fail would block every namespace while the API server cannot resolve the CRD, which lasts up to 30 s
  # after an installation or a restart. The policy for PVCs keeps the data during that time.
  failurePolicy: Ignore
  paramKind: {apiVersion: matrixkv.io/v1alpha1, kind: MatrixKVCluster}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [namespaces]
        operations: [DELETE]
  validations:
    - expression: "!params.spec.?deletionProtection.orValue(false)"
      messageExpression: >-
        'The namespace contains MatrixKVCluster ' + params.metadata.name
        + ', whose spec.deletionProtection is true. To delete the namespace and all its data, first run: ' +
        {{- include "operator.unprotect" "params" | nindent 8 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "operator.protectionMetadata" (dict "root" . "name" "volume-protection") | nindent 2 }}
spec:
  # The API server applies objectSelector before it resolves parameters, so other PVCs never fail.
  failurePolicy: Fail
  paramKind: {apiVersion: matrixkv.io/v1alpha1, kind: MatrixKVCluster}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: matrixkv}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    - name: belongs-to-protected-cluster
      expression: >-
        params.spec.?deletionProtection.orValue(false)
        && oldObject.metadata.labels[?'app.kubernetes.io/instance'].orValue('') == params.metadata.name
  variables:
    - name: status
      expression: >-
        authorizer.group('matrixkv.io').resource('matrixkvclusters').subresource('status')
        .namespace(params.metadata.namespace).name(params.metadata.name)
  validations:
    # The last line recognizes the operator of another release by its role. Administrators and the
    # garbage collector may patch the status too, but their wildcards also include delete.
    - expression: >-
        oldObject.metadata.?annotations[?'matrixkv.io/allow-deletion'].orValue('') == 'true'
        || request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "operator.serviceAccount" . }}'
        || (variables.status.check('patch').allowed() && !variables.status.check('delete').allowed())
      messageExpression: >-
        'The PVC belongs to MatrixKVCluster ' + params.metadata.name
        + ', whose spec.deletionProtection is true. To delete this one volume, first run: kubectl annotate pvc '
        + oldObject.metadata.name + ' -n ' + params.metadata.namespace + ' matrixkv.io/allow-deletion=true'
---
# Deleting a CRD deletes its objects without admission checks, and a policy cannot look up clusters in
# all namespaces. So the CRD is protected whether or not a protected cluster exists.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  {{- include "operator.protectionMetadata" (dict "root" . "name" "crd-protection") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ["*"]
        resources: [customresourcedefinitions]
        operations: [DELETE]
  validations:
    # Not resourceNames: a deletecollection request has no name.
    - expression: oldObject.metadata.name != 'matrixkvclusters.matrixkv.io'
      message: >-
        Deleting this CRD deletes every MatrixKVCluster, including those with spec.deletionProtection.
        To do so, first run: helm uninstall {{ .Release.Name }} -n {{ .Release.Namespace }}
{{- range $name := list "deletion-protection" "namespace-protection" "volume-protection" "crd-protection" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- include "operator.protectionMetadata" (dict "root" $ "name" $name) | nindent 2 }}
spec:
  policyName: {{ include "operator.globalName" $ }}.{{ $name }}
  {{- if has $name (list "namespace-protection" "volume-protection") }}
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  {{- end }}
  validationActions: [Deny]
{{- end }}
{{- end }}
