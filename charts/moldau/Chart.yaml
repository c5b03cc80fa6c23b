apiVersion: v2
name: moldau
description: The operator of Moldau, an event streaming cluster that every Kafka client can use.
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.29.0-0"
keywords: [kafka, streaming, operator]
