{{- if not (has (int .Values.controllers) (list 1 3 5)) }}{{ fail "controllers must be 1, 3 or 5" }}{{ end }}
{{- if not (or .Values.mungeSecret .Values.slurmKeySecret) }}{{ fail "set mungeSecret or slurmKeySecret" }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "muster.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.controllers }}
  serviceName: {{ .Release.Name }}
  # No pod is ready before a majority runs. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "muster.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "muster.labels" . | nindent 8 }}
      annotations: {kubectl.kubernetes.io/default-container: controller}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: {{ int .Values.slurmUser.uid }}
        runAsGroup: {{ int .Values.slurmUser.gid }}
        fsGroup: {{ int .Values.slurmUser.gid }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "muster.labels" . | nindent 18 }}
      imagePullSecrets: {{- toYaml .Values.imagePullSecrets | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      {{- if .Values.mungeSecret }}
      initContainers:
        # A sidecar: it starts before the controller and stops after it.
        - name: munged
          restartPolicy: Always
          {{- include "muster.container" . | nindent 10 }}
          command: [/bin/sh, -c]
          # --force: Kubernetes gives the group access to volumes, which munged refuses otherwise.
          args:
            - install -m 400 /secret/munge.key /run/munge/key &&
              exec /usr/sbin/munged --foreground --force --key-file=/run/munge/key --seed-file=/run/munge/seed
          startupProbe:
            exec: {command: [munge, --no-input, --output=/dev/null]}
            periodSeconds: 1
            failureThreshold: 60
          volumeMounts:
            - {name: munge, mountPath: /run/munge}
            - {name: munge-key, mountPath: /secret, readOnly: true}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      {{- end }}
      containers:
        - name: controller
          {{- include "muster.container" . | nindent 10 }}
          args:
            - --listen={{ .Values.listenAddress }}:{{ .Values.port }}
            - --replica-listen={{ .Values.listenAddress }}:{{ .Values.replicaPort }}
            # These replace the paths of slurm.conf, which are read-only here. Messages go to standard error.
            - --state-dir=/var/lib/muster/state
            - --pidfile=/tmp/controller.pid
            - --log=/dev/null
            - --log-format=json
          ports:
            - {name: api, containerPort: {{ .Values.port }}}
            - {name: raft, containerPort: {{ .Values.replicaPort }}}
          startupProbe:
            httpGet: {path: /healthz, port: api}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: api}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: api}
            timeoutSeconds: 3
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: configuration, mountPath: /etc/slurm, readOnly: true}
            - {name: munge, mountPath: /run/munge}
            - {name: run, mountPath: /run/muster}
            - {name: tmp, mountPath: /tmp}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: configuration
          projected:
            defaultMode: 0440
            sources:
              # muster init stops at a file that not all users can read. Only the key is secret.
              - configMap:
                  name: {{ .Release.Name }}
                  items:
                    - {key: slurm.conf, path: slurm.conf, mode: 0444}
                    {{- range $name, $text := .Values.files }}
                    - {key: {{ $name | quote }}, path: {{ $name | quote }}, mode: 0444}
                    {{- end }}
              {{- with .Values.slurmKeySecret }}
              - secret: {name: {{ . }}}
              {{- end }}
        - {name: run, emptyDir: {medium: Memory}}
        - {name: munge, emptyDir: {medium: Memory}}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.mungeSecret }}
        - {name: munge-key, secret: {secretName: {{ . }}, defaultMode: 0440}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
