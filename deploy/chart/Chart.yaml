apiVersion: v2
name: marekvs
description: A distributed, disk-native key-value database that speaks Redis's protocol
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.31.0-0"
