{{- range $number := until (int .Values.controllers) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $number }}
  labels: {{- include "muster.labels" $ | nindent 4 }}
  {{- $own := get ($.Values.service.annotationsByNumber | default dict) (toString $number) | default dict }}
  annotations: {{- toYaml (merge (dict) $own ($.Values.service.annotations | default dict)) | nindent 4 }}
spec:
  type: {{ $.Values.service.type }}
  {{- if has $.Values.service.type (list "LoadBalancer" "NodePort") }}
  # The controllers need the source addresses: of dynamic nodes, for AllocNodes, and for the audit.
  externalTrafficPolicy: {{ $.Values.service.externalTrafficPolicy | default "Local" }}
  {{- end }}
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
