version: "3.8"

services:
  monitor:
    image: 10.88.0.254:5000/busybox:1
    command:
      - sh
      - -c
      - trap 'exit 0' TERM; while :; do echo "load $$(cat /host/proc/loadavg)"; sleep 30 & wait; done
    volumes:
      - /proc:/host/proc:ro
    deploy:
      mode: global
      endpoint_mode: dnsrr

  cleanup:
    image: 10.88.0.254:5000/busybox:1
    command:
      - sh
      - -c
      - find /data -name '*.session' -mtime +7 -exec rm {} + && echo 'removed old sessions'
    volumes:
      - /srv/shop/data:/data
    deploy:
      endpoint_mode: dnsrr
      restart_policy:
        delay: 24h
      placement:
        constraints: [node.hostname==manager]
