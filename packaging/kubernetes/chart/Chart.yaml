apiVersion: v2
name: holdfast
description: A replicated file system on the nodes' own disks, with a CSI driver for shared and block volumes
type: application
version: 0.1.0
appVersion: 0.1.0
# Older kubelets send a header that the driver's HTTP/2 refuses.
kubeVersion: ">=1.29.0-0"
