version: "3.8"

services:
  nginx:
    image: 10.88.0.254:5000/nginx:1
    ports:
      - { target: 80, published: 80, mode: host }
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
    configs:
      - { source: nginx_conf, target: /etc/nginx/nginx.conf }
    networks: [public]
    deploy:
      endpoint_mode: dnsrr
      placement:
        constraints: [node.role==manager]

configs:
  nginx_conf:
    file: ./nginx.conf

networks:
  public:
    external: true
