version: "3.8"

services:
  app:
    image: 10.88.0.254:5000/shop:1
    env_file: app.env
    configs:
      - { source: app_conf, target: /etc/shop.conf }
    secrets: [db_password]
    volumes:
      - /srv/shop/data:/data
      - /etc/localtime:/etc/localtime:ro
    networks: [default, public]
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"]
      interval: 5s
      start_period: 30s
    deploy:
      replicas: 2
      endpoint_mode: dnsrr
      placement:
        constraints: [node.role==worker]

  db:
    image: 10.88.0.254:5000/postgres:1
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - db_data:/var/lib/postgresql/data
    deploy:
      endpoint_mode: dnsrr
      placement:
        constraints: [node.role==worker]

  writer:
    image: 10.88.0.254:5000/shop:1
    command: shop write-rows
    secrets: [db_password]
    volumes:
      - writer_state:/state
    deploy:
      endpoint_mode: dnsrr
      placement:
        constraints: [node.hostname==manager]

  migrate:
    image: 10.88.0.254:5000/shop:1
    command: shop migrate
    secrets: [db_password]
    deploy:
      endpoint_mode: dnsrr
      restart_policy:
        condition: none

  backup:
    image: 10.88.0.254:5000/shop:1
    command: shop backup
    secrets: [db_password]
    deploy:
      replicas: 0
      endpoint_mode: dnsrr
      labels:
        swarm.cronjob.enable: "true"
        swarm.cronjob.schedule: "0 3 * * *"
      restart_policy:
        condition: none

configs:
  app_conf:
    file: ./app.conf

secrets:
  db_password:
    file: ./db-password.txt

volumes:
  db_data:
  writer_state:

networks:
  public:
    external: true
