{{- if .Values.runOnNodes -}}
{{- $namespace := .Release.Namespace -}}
# A node that joins looks for the addresses of the storage nodes, and for its own zone. Those look which of them are cordoned.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: holdfast-join }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list] }
  # Whether Karpenter lets a node expire.
  - { apiGroups: [karpenter.sh], resources: [nodeclaims], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: holdfast-join }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast-join }
subjects:
  - { kind: ServiceAccount, name: holdfast-storage, namespace: {{ $namespace }} }
  - { kind: ServiceAccount, name: holdfast-client, namespace: {{ $namespace }} }
{{- range $secret := list "holdfast-peer-token" "holdfast-client-token" }}
---
# The node that begins the cluster fills it. Like the data, it stays when the chart is removed.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ $namespace }}
  annotations: { helm.sh/resource-policy: keep }
{{- end }}
{{- range $component := list "storage" "client" }}
{{- $name := print "holdfast-" $component }}
{{- $stores := eq $component "storage" }}
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
rules:
  - apiGroups: [""]
    resources: [secrets]
    {{- if $stores }}
    resourceNames: [holdfast-peer-token, holdfast-client-token]
    verbs: [get, patch]
    {{- else }}
    resourceNames: [holdfast-client-token]
    verbs: [get]
    {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ $namespace }} }]
---
# {{ ternary "The peer, the CSI driver, scheduled backups and the dashboard." "The CSI driver of a node that only mounts." $stores }}
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: {{ $name }}, namespace: {{ $namespace }} }
spec:
  selector:
    matchLabels: {{- include "holdfast.labels" $component | nindent 6 }}
  {{- if $stores }}
  minReadySeconds: {{ $.Values.settleSeconds }}
  {{- end }}
  template:
    metadata:
      labels: {{- include "holdfast.labels" $component | nindent 8 }}
      {{- include "holdfast.nodePodAnnotations" $ | nindent 6 }}
    spec:
      {{- include "holdfast.nodePod" $ | nindent 6 }}
      serviceAccountName: {{ $name }}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{ key: holdfast/storage, operator: {{ ternary "In" "NotIn" $stores }}, values: ["true"] }]
      initContainers:
        - name: join
          {{- include "holdfast.container" $ | nindent 10 }}
          args: [kubernetes, join, --role, {{ ternary "node" "client" $stores }}]
          volumeMounts: {{- include "holdfast.dataMounts" $ | nindent 12 }}
      containers:
        - name: holdfast
          {{- include "holdfast.container" $ | nindent 10 }}
          args:
            - run
            - --no-mount
            - --no-driver
            - --csi
            - {{ print "--kubelet=" $.Values.kubeletDirectory | quote }}
            - {{ print "--mount-path=/run/holdfast/volumes/" (trimPrefix "/" $.Values.mountPath | replace "/" "_") | quote }}
            {{- range $.Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          securityContext: { privileged: true }
          resources: {{- toYaml (index $.Values.resources $component) | nindent 12 }}
          {{- if $stores }}
          readinessProbe:
            httpGet: { host: 127.0.0.1, port: {{ add $.Values.port 4 }}, path: /readyz }
            periodSeconds: 5
            timeoutSeconds: 10
          {{- end }}
          volumeMounts:
            {{- include "holdfast.hostMounts" $ | nindent 12 }}
            - { name: kubelet, mountPath: {{ quote $.Values.kubeletDirectory }}, mountPropagation: Bidirectional }
            # Block volumes get loop devices that appear after the container has started.
            - { name: dev, mountPath: /dev }
        {{- if $stores }}
        # See guards.yaml.
        - name: drains
          {{- include "holdfast.container" $ | nindent 10 }}
          args: [kubernetes, drains]
          resources: {{- toYaml $.Values.resources.drains | nindent 12 }}
          volumeMounts:
            {{- include "holdfast.dataMounts" $ | nindent 12 }}
            - { name: guard, mountPath: /run/holdfast-guard }
        {{- end }}
      volumes:
        {{- if $stores }}
        - { name: guard, hostPath: { path: /run/holdfast-guard, type: DirectoryOrCreate } }
        {{- end }}
        {{- include "holdfast.hostVolumes" $ | nindent 8 }}
        - { name: kubelet, hostPath: { path: {{ quote $.Values.kubeletDirectory }}, type: Directory } }
        - { name: dev, hostPath: { path: /dev, type: Directory } }
{{- end }}
{{- end }}
