variable "install_command" {
  type      = string
  sensitive = true
}

resource "aws_launch_template" "workers" {
  name_prefix = "swarm-worker-"
  user_data = base64encode(templatefile("${path.module}/cloud-init.yml", {
    install_command = trimspace(var.install_command)
  }))

  # Containers on a bridge or overlay network then cannot read the user data.
  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }
}
