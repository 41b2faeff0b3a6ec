{{- if .Capabilities.APIVersions.Has "groupsnapshot.storage.k8s.io/v1" -}}
apiVersion: groupsnapshot.storage.k8s.io/v1
kind: VolumeGroupSnapshotClass
metadata: { name: holdfast }
driver: holdfast
deletionPolicy: Delete
{{- end }}
