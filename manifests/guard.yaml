# Keeps the operator from Secrets of others, from Kubernetes 1.30 on. Made by charts/install_manifest.py: do not edit.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: moldau.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: moldau
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:moldau-system:moldau"
  variables:
    - {name: secret, expression: "oldObject == null ? object : oldObject"}
    - {name: labels, expression: "variables.secret.metadata.?labels.orValue({})"}
  validations:
    - expression: >-
        ("moldau.dev/cluster" in variables.labels && variables.secret.type == "Opaque") ||
        (request.dryRun && variables.labels[?"moldau.dev/shared"].orValue("") == "true")
      reason: Forbidden
      message: it is not Moldau's, and may be read only with the label moldau.dev/shared=true
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: moldau.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.1.0"
    app.kubernetes.io/part-of: moldau
spec:
  policyName: moldau.moldau-system
  validationActions: [Deny]
