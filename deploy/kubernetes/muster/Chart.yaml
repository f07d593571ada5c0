apiVersion: v2
name: muster
description: The controllers and compute nodes of Muster, a workload manager that behaves like Slurm
type: application
# deploy/release sets both to the version of Muster.
version: 0.0.0
appVersion: "0.0.0"
kubeVersion: ">=1.29.0-0"
