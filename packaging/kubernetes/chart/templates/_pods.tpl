{{/* The driver has one name in a cluster, and a node has one Holdfast, so no name depends on the release. */}}
{{- define "holdfast.labels" -}}
app.kubernetes.io/name: holdfast
app.kubernetes.io/component: {{ . }}
{{- end }}

{{/* Under SELinux, only this type may use the node's directories and the socket of a privileged container. */}}
{{- define "holdfast.seLinux" -}}
securityContext: { seLinuxOptions: { type: spc_t } }
{{- end }}

{{/* Cluster Autoscaler would evict the pods of DaemonSets together with the pods that still write to their volumes. */}}
{{- define "holdfast.nodePodAnnotations" -}}
annotations: { cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false" }
{{- end }}

{{/* What Holdfast's own pods share. */}}
{{- define "holdfast.nodePod" -}}
priorityClassName: system-node-critical
# Peers reach each other by the nodes' addresses, also while the network of pods is down.
hostNetwork: true
dnsPolicy: {{ .Values.dnsPolicy }}
# The mount looks at the programs that use it, and the driver ends those of a volume that this node has lost.
hostPID: true
{{ include "holdfast.seLinux" . }}
nodeSelector: {{- toYaml .Values.nodeSelector | nindent 2 }}
tolerations: {{- toYaml .Values.tolerations | nindent 2 }}
imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 2 }}
terminationGracePeriodSeconds: 90
{{- end }}

{{- define "holdfast.container" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: IfNotPresent
env:
  - name: HOLDFAST_NAME
    valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
  - name: HOLDFAST_ADDRESS
    valueFrom: { fieldRef: { fieldPath: status.hostIP } }
  - name: HOLDFAST_PORT
    value: {{ .Values.port | quote }}
  {{- with .Values.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "holdfast.dataMounts" -}}
- { name: data, mountPath: /var/lib/holdfast }
- { name: etc, mountPath: /etc/holdfast }
{{- end }}

{{/* The parent of the mount, because a dead mount could not be bound into the next container. */}}
{{- define "holdfast.hostMounts" -}}
{{ include "holdfast.dataMounts" . }}
- { name: run, mountPath: /run/holdfast, mountPropagation: Bidirectional }
- { name: mnt, mountPath: {{ dir .Values.mountPath | quote }}, mountPropagation: Bidirectional }
{{- end }}

{{- define "holdfast.hostVolumes" -}}
- { name: data, hostPath: { path: {{ .Values.dataDirectory | quote }}, type: DirectoryOrCreate } }
- { name: etc, hostPath: { path: {{ .Values.configDirectory | quote }}, type: DirectoryOrCreate } }
- { name: run, hostPath: { path: /run/holdfast, type: DirectoryOrCreate } }
- { name: mnt, hostPath: { path: {{ dir .Values.mountPath | quote }}, type: DirectoryOrCreate } }
{{- end }}

{{/*
One sidecar with its account and rights. It talks to the driver of its node, which needs a peer beside it.
Takes a dict of root, name, args and rules.
*/}}
{{- define "holdfast.sidecar" -}}
{{- $name := print "holdfast-" .name }}
{{- $namespace := .root.Release.Namespace }}
{{- $values := .root.Values -}}
apiVersion: v1
kind: ServiceAccount
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: {{ $name }} }
rules:
  - { apiGroups: [""], resources: [events], verbs: [create, update, patch] }
  {{- .rules | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: {{ $name }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ $namespace }} }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: holdfast-leader-election }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ $namespace }} }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
spec:
  replicas: {{ $values.sidecars.replicas }}
  selector:
    matchLabels: {{- include "holdfast.labels" .name | nindent 6 }}
  template:
    metadata:
      labels: {{- include "holdfast.labels" .name | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      priorityClassName: system-cluster-critical
      {{ include "holdfast.seLinux" . }}
      nodeSelector: { holdfast/storage: "true" }
      tolerations: {{- toYaml $values.sidecars.tolerations | nindent 8 }}
      imagePullSecrets: {{- toYaml $values.imagePullSecrets | nindent 8 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "holdfast.labels" .name | nindent 14 }}
      containers:
        - name: {{ .name }}
          image: {{ index $values.sidecars .name | quote }}
          # Holdfast waits 30 s for a quorum, and then says which hosts are missing.
          args: {{ concat (list "--csi-address=/csi/csi.sock" "--leader-election" "--timeout=60s") .args | toJson }}
          resources: {{- toYaml $values.resources.sidecar | nindent 12 }}
          securityContext:
            # The socket is root's.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: socket, mountPath: /csi }]
      volumes:
        - name: socket
          hostPath: { path: {{ print $values.kubeletDirectory "/plugins/holdfast" | quote }}, type: DirectoryOrCreate }
{{- end }}
