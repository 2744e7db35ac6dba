# Microservices on S3. Replace the bucket and the region, and create the Secret first:
#
#   kubectl create secret generic hearth-s3 --from-literal=AWS_ACCESS_KEY_ID=… --from-literal=AWS_SECRET_ACCESS_KEY=…
architecture:
  microservices:
    enabled: true
pyroscope:
  structuredConfig:
    storage:
      backend: s3
      s3:
        endpoint: s3.eu-west-1.amazonaws.com
        region: eu-west-1
        bucket_name: my-profiles
  extraEnvFrom:
    - secretRef: { name: hearth-s3 }
