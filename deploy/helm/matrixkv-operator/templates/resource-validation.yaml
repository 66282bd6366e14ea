{{- /*
Validates container resources where the CRD cannot: its CEL rules can read neither a field that accepts
both 0.5 and 500m, nor anything inside a pod template.
*/ -}}
{{- if .Values.crds.install }}
{{- range $component := list "prophet" "data" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "operator.globalName" $ }}.{{ $component }}-resources
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
spec:
  # If a rule cannot be evaluated, the API server still validates the StatefulSet that the operator writes.
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [matrixkv.io]
        apiVersions: [v1alpha1]
        resources: [matrixkvclusters]
        operations: [CREATE, UPDATE]
  matchConditions:
    # An existing mistake must not block unrelated changes.
    - name: changed
      expression: >-
        oldObject == null
        || object.spec.{{ $component }}.?resources != oldObject.spec.{{ $component }}.?resources
        || object.spec.{{ $component }}.?template != oldObject.spec.{{ $component }}.?template
  variables:
    - name: component
      expression: object.spec.{{ $component }}
    - name: containers
      expression: >-
        [{'path': dyn('spec.{{ $component }}'), 'spec': dyn(variables.component)}]
        {{- range list "containers" "initContainers" }}
        + variables.component.?template.?spec.?{{ . }}.orValue([]).map(c,
        {'path': dyn('spec.{{ $component }}.template.spec.{{ . }}[' + c.name + ']'), 'spec': dyn(c)})
        {{- end }}
    {{- range list "requests" "limits" }}
    # Per container, a list of its {{ . }}. In a template, null removes a value.
    - name: {{ . }}
      expression: >-
        variables.containers.map(c, c.spec.?resources.?{{ . }}.orValue({})
        .filter(name, c.spec.resources.{{ . }}[name] != null).map(name, {
        'name': dyn(name),
        'path': dyn(c.path + '.resources.{{ . }}.' + name),
        'value': dyn(string(c.spec.resources.{{ . }}[name]).trim()),
        'limit': dyn(string(c.spec.resources.?limits[?name].orValue(dyn(''))).trim())}))
    {{- end }}
    - name: malformed
      expression: >-
        (variables.requests + variables.limits).map(list, list.filter(r,
        !isQuantity(r.value) || quantity(r.value).isLessThan(quantity('0')))).filter(list, size(list) > 0)
    - name: unknown
      expression: >-
        (variables.requests + variables.limits).map(list, list.filter(r,
        !r.name.matches('^(cpu|memory|ephemeral-storage|hugepages-.+|.+/.+)$'))).filter(list, size(list) > 0)
    - name: aboveLimit
      expression: >-
        variables.requests.map(list, list.filter(r, isQuantity(r.value) && isQuantity(r.limit)
        && quantity(r.value).isGreaterThan(quantity(r.limit)))).filter(list, size(list) > 0)
  validations:
    - expression: size(variables.malformed) == 0
      messageExpression: >-
        variables.malformed[0][0].path + ' is ' + variables.malformed[0][0].value
        + ': use a non-negative quantity, such as 0.5, 500m or 200Mi'
    - expression: size(variables.unknown) == 0
      messageExpression: >-
        variables.unknown[0][0].path
        + ' is not a container resource: use cpu, memory, ephemeral-storage, hugepages-SIZE or DOMAIN/NAME'
    - expression: size(variables.aboveLimit) == 0
      messageExpression: >-
        variables.aboveLimit[0][0].path + ' is ' + variables.aboveLimit[0][0].value + ', above its limit of '
        + variables.aboveLimit[0][0].limit + ': lower the request or raise the limit'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "operator.globalName" $ }}.{{ $component }}-resources
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
spec:
  policyName: {{ include "operator.globalName" $ }}.{{ $component }}-resources
  validationActions: [Deny]
{{- end }}
---
# The default request is too small for production. The operator cannot raise it, because that would
# restart the pods of existing clusters, which might then fit on no Node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "operator.globalName" . }}.default-resources
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [matrixkv.io]
        apiVersions: [v1alpha1]
        resources: [matrixkvclusters]
        operations: [CREATE]
  validations:
    - expression: >-
        has(object.spec.data.resources)
        || dyn(object.spec.data).?template.?spec.?containers.orValue([]).exists(c, c.name == 'node' && has(c.resources))
      message: >-
        spec.data.resources is not set, so each data pod requests only 256Mi of memory and may be evicted
        under load: for production, set its memory request and limit to at least 1Gi
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "operator.globalName" . }}.default-resources
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  policyName: {{ include "operator.globalName" . }}.default-resources
  validationActions: [Warn]
{{- end }}
