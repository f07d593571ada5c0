{{- range $name, $values := .Values.nodeSets }}
{{- /* Not mergeOverwrite, so that a 0 or an empty list replaces the default too. */}}
{{- $set := deepCopy $.Values.nodeDefaults }}
{{- range $key, $value := $values }}{{ $_ := set $set $key $value }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: &labels
    app.kubernetes.io/name: muster-node
    app.kubernetes.io/instance: {{ $.Release.Name }}
    app.kubernetes.io/component: {{ quote $name }}
spec:
  {{- if hasKey $set "replicas" }}
  replicas: {{ int $set.replicas }}
  {{- end }}
  serviceName: {{ $.Release.Name }}-{{ $name }}
  # All pods that go drain at the same time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ add $set.drainSeconds $set.killSeconds }}
      securityContext:
        seccompProfile: {type: RuntimeDefault}
      imagePullSecrets: {{- toYaml $.Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml $set.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml $set.tolerations | nindent 8 }}
      containers:
        - name: node
          image: {{ $set.image | default (include "muster.image" $) }}
          # Kubernetes reads $$ as $, and would replace $(NAME).
          command: [/bin/bash, -c, {{ $.Files.Get "files/node.sh" | replace "$" "$$" | quote }}]
          env:
            - {name: NODE_CONF, value: {{ required (printf "set nodeSets.%s.conf" $name) $set.conf | quote }}}
            - {name: DRAIN_SECONDS, value: {{ int $set.drainSeconds | quote }}}
          # The daemon starts the jobs as their users.
          securityContext: {runAsUser: 0, runAsGroup: 0}
          readinessProbe:
            tcpSocket: {port: {{ $set.port }}}
          resources: {{- toYaml $set.resources | nindent 12 }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: secrets, mountPath: /etc/slurm, readOnly: true}
            {{- with $set.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: state, emptyDir: {}}
        - name: secrets
          projected:
            defaultMode: 0400
            sources:
              - secret: {name: {{ required "nodeSets need slurmKeySecret" $.Values.slurmKeySecret }}}
              - secret: {name: {{ required "nodeSets need nodeTokenSecret" $.Values.nodeTokenSecret }}}
        {{- with $set.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
