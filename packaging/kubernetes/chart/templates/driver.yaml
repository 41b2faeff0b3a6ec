apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: { name: holdfast }
spec:
  # Holdfast decides by itself which node has a volume.
  attachRequired: false
  # For the dashboard, which names the pods.
  podInfoOnMount: true
  fsGroupPolicy: File
{{- range $name, $class := .Values.storageClasses }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ $name }}
  annotations: { storageclass.kubernetes.io/is-default-class: {{ $class.isDefault | default false | quote }} }
provisioner: holdfast
allowVolumeExpansion: true
reclaimPolicy: {{ $class.reclaimPolicy | default "Delete" }}
{{- with $class.parameters }}
parameters:
  {{- range $option, $value := . }}
  {{ $option }}: {{ $value | quote }}
  {{- end }}
{{- end }}
{{- end }}
