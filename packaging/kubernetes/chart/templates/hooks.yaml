{{- if .Values.runOnNodes -}}
{{- $subjects := list -}}
{{- range list "holdfast-storage" "holdfast-client" -}}
{{- $subjects = append $subjects (dict "kind" "ServiceAccount" "name" . "namespace" $.Release.Namespace) -}}
{{- end -}}
# The CSI driver reads the annotations of the pods that have its volumes, also to report hooks that it may not run.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-find-hooks }
rules:
  - { apiGroups: [""], resources: [pods], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-find-hooks }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-find-hooks }
subjects: {{- toYaml $subjects | nindent 2 }}
{{- range .Values.hookNamespaces }}
---
# A WebSocket begins with a GET, for which newer API servers want both verbs.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: holdfast-run-hooks, namespace: {{ quote . }} }
rules:
  - { apiGroups: [""], resources: [pods/exec], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: holdfast-run-hooks, namespace: {{ quote . }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-run-hooks }
subjects: {{- toYaml $subjects | nindent 2 }}
{{- end }}
{{- end }}
