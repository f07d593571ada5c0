{{- range $number := until (int .Values.controllers) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $number }}
  labels: {{- include "muster.labels" $ | nindent 4 }}
  annotations: {{- toYaml $.Values.service.annotations | nindent 4 }}
spec:
  type: {{ $.Values.service.type }}
  {{- with $.Values.service.addresses }}
  {{- if ne (len .) (int $.Values.controllers) }}{{ fail "service.addresses needs one address for each controller" }}{{ end }}
  {{ eq $.Values.service.type "LoadBalancer" | ternary "loadBalancerIP" "clusterIP" }}: {{ index . $number | quote }}
  {{- end }}
  # A controller is ready only if there is a leader, and an election needs these addresses.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $number }}
  ports:
    - {name: api, port: {{ $.Values.port }}}
    - {name: raft, port: {{ $.Values.replicaPort }}}
    {{- with $.Values.restPort }}
    - {name: rest, port: {{ . }}}
    {{- end }}
{{- end }}
