{{- /* Rights cannot be limited by labels; this can. It is not of a namespace, so it comes where something else of that
kind does. */}}
{{- $wide := or (not .Values.watchNamespaces) .Values.crds.enabled }}
{{- $wanted := and .Values.rbac.create $wide (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- if ternary .Values.rbac.guardSecrets $wanted (kindIs "bool" .Values.rbac.guardSecrets) }}
{{- $name := printf "%s.%s" (include "moldau.name" .) .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:{{ .Release.Namespace }}:{{ include "moldau.serviceAccount" . }}"
  variables:
    - {name: secret, expression: "oldObject == null ? object : oldObject"}
    - {name: labels, expression: "variables.secret.metadata.?labels.orValue({})"}
  validations:
    - expression: >-
        ("moldau.dev/cluster" in variables.labels && variables.secret.type == "Opaque") ||
        (request.dryRun && variables.labels[?"moldau.dev/shared"].orValue("") == "true")
      reason: Forbidden
      message: the Moldau operator does not manage this Secret, and may read it only if it has the label moldau.dev/shared=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
