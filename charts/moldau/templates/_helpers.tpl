{{/* Names and labels. */}}
{{- define "moldau.name" -}}
{{- if contains "moldau" .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-moldau" .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "moldau.selector" -}}
app.kubernetes.io/name: moldau
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/component: operator
{{- end -}}

{{- define "moldau.labels" -}}
{{ include "moldau.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: moldau
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-_." }}
{{- end -}}

{{/* (list $ NAME): global.imageRegistry takes the place of the registry that the name begins with. */}}
{{- define "moldau.inRegistry" -}}
{{- with ((first .).Values.global).imageRegistry -}}
{{ trimSuffix "/" . }}/{{ regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" (last $) "" }}
{{- else -}}
{{ last . }}
{{- end -}}
{{- end -}}

{{- define "moldau.image" -}}
{{ include "moldau.inRegistry" (list . .Values.image.repository) }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- with .Values.image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{/* Not empty where the platform gives Pods their user. */}}
{{- define "moldau.assignedIds" -}}
{{- if kindIs "bool" .Values.assignedIds -}}
{{ ternary "yes" "" .Values.assignedIds }}
{{- else if .Capabilities.APIVersions.Has "security.openshift.io/v1" -}}
yes
{{- end -}}
{{- end -}}

{{- define "moldau.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "moldau.name" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end -}}

{{/* What the operator may do where it cares for Clusters: what it does, and no more. */}}
{{- define "moldau.rules" -}}
- apiGroups: [moldau.dev]
  resources: [clusters, topics, users, schemas, clusterlinks, connects, connectors]
  verbs: [get, list, watch, patch]
- apiGroups: [moldau.dev]
  resources: [clusters/status, topics/status, users/status, schemas/status, clusterlinks/status,
    connects/status, connectors/status]
  verbs: [patch]
- apiGroups: [moldau.dev]
  resources: [clusters/finalizers, topics/finalizers, users/finalizers, schemas/finalizers, clusterlinks/finalizers,
    connects/finalizers, connectors/finalizers]
  verbs: [update]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims, services, configmaps]
  verbs: [get, list, watch, create, patch, delete]
# If the prefixes of tenants overlap, the operator compares a new namespace's age with that of the topics.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
# The operator has no get, list or watch on Secrets. The admission policy limits these verbs to Moldau's own Secrets.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch, create, patch, delete]
# Only a Connect, or a Cluster with spec.gateway or spec.tieredStorage.serviceAccount, needs the next four rules.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [serviceaccounts]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [moldau.dev]
  resources: [users]
  verbs: [create, delete]
{{- if or (not .Values.watchNamespaces) .Values.rbac.routes }}
- apiGroups: [gateway.networking.k8s.io]
  resources: [tlsroutes]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [route.openshift.io]
  resources: [routes]
  verbs: [list, watch, create, patch, delete]
- apiGroups: [route.openshift.io]
  resources: [routes/custom-host]
  verbs: [create, update]
{{- end }}
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create]
{{- end -}}
