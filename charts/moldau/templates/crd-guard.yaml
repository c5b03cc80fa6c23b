{{- /* `helm rollback` applies the CRDs of the earlier chart, and Kubernetes then deletes the newer fields from every
resource. These policies outlive the release and prevent that. See docs/decisions/0028-crds-stay.md. */}}

{{- /* (list DEPTH OLD NEW): CEL that is true if the schema NEW has every field of the schema OLD, DEPTH levels deep. */}}
{{- define "moldau.keepsFields" -}}
{{- $d := index . 0 }}{{ $old := index . 1 }}{{ $new := index . 2 -}}
[{{ $old }}.?items.orValue({{ $old }}).?properties.orValue({})].all(old{{ $d }},
[{{ $new }}.?items.orValue({{ $new }}).?properties.orValue({})].all(new{{ $d }},
old{{ $d }}.all(key{{ $d }}, key{{ $d }} in new{{ $d }}
{{- if gt $d 1 }} &&
{{ include "moldau.keepsFields" (list (sub $d 1) (printf "old%d[key%d]" $d $d) (printf "new%d[key%d]" $d $d)) }}
{{- end }})))
{{- end }}

{{- define "moldau.crdGuard" }}
metadata:
  name: {{ include "moldau.name" . }}-crds.{{ .Release.Namespace }}
  labels: {{- include "moldau.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
{{- end }}

{{- define "moldau.crdLosesFields" }}
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        resources: [customresourcedefinitions]
        resourceNames:
          {{- range $path, $_ := .Files.Glob "files/crds/*.yaml" }}
          - {{ ($.Files.Get $path | fromYaml).metadata.name }}
          {{- end }}
        operations: [UPDATE]
  matchConditions:
    - name: loses-fields
      expression: >-
        !oldObject.spec.versions.all(was, object.spec.versions.all(now, now.name != was.name ||
        {{- include "moldau.keepsFields" (list 6 "was.schema.openAPIV3Schema" "now.schema.openAPIV3Schema") | nindent 8 }}))
{{- end }}

{{- /* Whoever has turned the other admission policy off may not be allowed to create one. */}}
{{- $auto := and (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) .Values.rbac.create (ne (toString .Values.rbac.guardSecrets) "false") }}
{{- if and .Values.crds.enabled (ternary .Values.crds.guard $auto (kindIs "bool" .Values.crds.guard)) }}
{{- $name := printf "%s-crds.%s" (include "moldau.name" .) .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{- include "moldau.crdGuard" . }}
spec:
  failurePolicy: Fail
  {{- include "moldau.crdLosesFields" . }}
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        the CRD was kept as it is, because the older one would delete fields from your resources. If this is a Helm
        rollback, everything else was rolled back, and the earlier operator runs with the newer CRDs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{- include "moldau.crdGuard" . }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- $mutating := "" }}
{{- range list "admissionregistration.k8s.io/v1beta1" "admissionregistration.k8s.io/v1" }}
{{- if $.Capabilities.APIVersions.Has (printf "%s/MutatingAdmissionPolicy" .) }}{{ $mutating = . }}{{ end }}
{{- end }}
{{- with $mutating }}
---
# This policy keeps the schema without an error, so that Helm reports a successful rollback.
apiVersion: {{ . }}
kind: MutatingAdmissionPolicy
{{- include "moldau.crdGuard" $ }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  {{- include "moldau.crdLosesFields" $ }}
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: '[JSONPatch{op: "replace", path: "/spec/versions", value: oldObject.spec.versions}]'
---
apiVersion: {{ . }}
kind: MutatingAdmissionPolicyBinding
{{- include "moldau.crdGuard" $ }}
spec:
  policyName: {{ $name }}
{{- end }}
{{- end }}
