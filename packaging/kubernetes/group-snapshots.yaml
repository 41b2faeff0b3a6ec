# Made from the chart by `pnpm manifests`. Change that, and not this file.
---
# Source: holdfast/templates/group-snapshots.yaml
apiVersion: groupsnapshot.storage.k8s.io/v1
kind: VolumeGroupSnapshotClass
metadata: { name: holdfast }
driver: holdfast
deletionPolicy: Delete

