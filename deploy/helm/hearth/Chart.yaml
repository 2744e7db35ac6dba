apiVersion: v2
name: hearth
description: A continuous-profiling database, compatible with the clients of Grafana Pyroscope
type: application
version: 0.1.0
appVersion: 0.1.0
keywords: [profiling, observability, pyroscope]
