#!/bin/sh
# Waits for the interruption notice of an EC2 spot instance, then leaves the cluster.
metadata=http://169.254.169.254/latest
while sleep 5; do
  token=$(curl -fsS -m 2 -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' "$metadata/api/token") || continue
  if curl -fs -m 2 -H "X-aws-ec2-metadata-token: $token" "$metadata/meta-data/spot/instance-action"; then
    exec /usr/local/bin/skep-agent leave --deadline 90s
  fi
done
