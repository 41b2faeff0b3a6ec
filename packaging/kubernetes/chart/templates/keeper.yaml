{{- if .Values.runOnNodes -}}
# The mount of each node. It has a pod of its own, so that open files outlive all the others.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: holdfast-keeper, namespace: {{ .Release.Namespace }} }
spec:
  selector:
    matchLabels: {{- include "holdfast.labels" "keeper" | nindent 6 }}
  # The new pod starts beside the old one, and takes the mount over.
  updateStrategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  template:
    metadata:
      labels: {{- include "holdfast.labels" "keeper" | nindent 8 }}
      {{- include "holdfast.nodePodAnnotations" . | nindent 6 }}
    spec:
      {{- include "holdfast.nodePod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: keeper
          {{- include "holdfast.container" . | nindent 10 }}
          args: [kubernetes, keeper, --mount-path, {{ .Values.mountPath | quote }}]
          securityContext: { privileged: true }
          resources: {{- toYaml .Values.resources.keeper | nindent 12 }}
          readinessProbe:
            exec: { command: [test, -e, /run/keeper-ready] }
            periodSeconds: 5
            timeoutSeconds: 10
          volumeMounts: {{- include "holdfast.hostMounts" . | nindent 12 }}
      volumes: {{- include "holdfast.hostVolumes" . | nindent 8 }}
{{- end }}
