# Mount this file in /etc/grafana/provisioning/datasources, and set HEARTH_URL in Grafana's
# environment to the address of the single binary or of the query frontends.
apiVersion: 1
datasources:
  - name: Hearth
    uid: hearth
    type: grafana-pyroscope-datasource
    access: proxy
    url: $HEARTH_URL
