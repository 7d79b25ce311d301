# Scrape both nodes of each pair, through the dashboard or through node_exporter.
global:
  scrape_interval: 15s

rule_files:
  - hapair.rules.yml

scrape_configs:
  # hapair-dashboard on each node. It listens on loopback alone unless it is given a certificate and a login.
  - job_name: hapair
    scheme: https
    basic_auth:
      username: prometheus
      password_file: /etc/prometheus/hapair.password
    tls_config:
      ca_file: /etc/prometheus/hapair-ca.pem
    static_configs:
      - targets: ['alpha:7480', 'beta:7480']

  # Or node_exporter with --collector.textfile.directory=/var/lib/prometheus/node-exporter, into which `hapair metrics` is
  # written (docs/monitoring.md).
  - job_name: node
    static_configs:
      - targets: ['alpha:9100', 'beta:9100']
