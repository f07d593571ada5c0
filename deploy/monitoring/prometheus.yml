# An example for Prometheus. Name all controllers in both jobs, as in their SlurmctldHost lines: the leader changes. The
# second job needs MetricsType=metrics/openmetrics in slurm.conf. After `muster init` a cluster has TLS. Then add to both:
#   scheme: https
#   tls_config: {ca_file: /var/lib/muster/pki/ca_cert.pem}
global: {scrape_interval: 15s}
rule_files: [alerts.yml]

scrape_configs:
  - job_name: muster
    static_configs:
      - targets: &controllers [controller1:6817, controller2:6817, controller3:6817]
        labels: {cluster: main}
  - job_name: muster-site
    static_configs:
      - {targets: *controllers, labels: {cluster: main, page: jobs}}
      - {targets: *controllers, labels: {cluster: main, page: jobs-users-accts}}
      - {targets: *controllers, labels: {cluster: main, page: nodes}}
      - {targets: *controllers, labels: {cluster: main, page: partitions}}
      - {targets: *controllers, labels: {cluster: main, page: scheduler}}
    relabel_configs:
      - {source_labels: [page], target_label: __metrics_path__, replacement: /metrics/$1}
