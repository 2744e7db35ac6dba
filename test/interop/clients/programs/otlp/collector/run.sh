# Sends the program's profile through a Collector, which forwards it with $EXPORTER.
rm -f collector.sock
collector/collector --config collector/config.yaml --config "$PRINTED/collector.yaml" \
  --feature-gates=+service.profilesSupport &
collector=$!
until [ -S collector.sock ]; do
  kill -0 $collector
  sleep 0.1
done

SERVER_URL=unix:collector.sock ./program grpc

# The Collector empties its queue before it exits.
kill $collector
wait $collector
