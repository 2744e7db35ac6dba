# Mount this file in /etc/grafana/provisioning/dashboards, and deploy/helm/hearth/dashboards at the
# path below.
apiVersion: 1
providers:
  - name: Hearth
    folder: Hearth
    type: file
    options: { path: /etc/grafana/hearth-dashboards }
