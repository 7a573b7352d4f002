terraform {
  required_providers {
    kubernetes = { source = "registry.terraform.io/hashicorp/kubernetes" }
  }
}

variable "least" { type = number }

locals { space = kubernetes_namespace_v1.shop.metadata[0].name }

resource "kubernetes_namespace_v1" "shop" {
  metadata { name = "shop" }
}

resource "kubernetes_persistent_volume_claim_v1" "web" {
  metadata {
    name      = "web"
    namespace = local.space
  }
  wait_until_bound = false
  spec {
    access_modes = ["ReadWriteOnce"]
    resources { requests = { storage = "1Mi" } }
  }
}

resource "kubernetes_deployment_v1" "web" {
  metadata {
    name      = "web"
    namespace = local.space
  }
  spec {
    selector { match_labels = { app = "web" } }
    template {
      metadata { labels = { app = "web", release = var.least } }
      spec {
        termination_grace_period_seconds = 1
        container {
          name    = "main"
          image   = "hive.io/host:1"
          command = ["sleep", "3600"]
        }
        volume {
          name = "data"
          persistent_volume_claim { claim_name = kubernetes_persistent_volume_claim_v1.web.metadata[0].name }
        }
      }
    }
  }
}

resource "kubernetes_horizontal_pod_autoscaler_v2" "web" {
  metadata {
    name      = "web"
    namespace = local.space
  }
  spec {
    min_replicas = var.least
    max_replicas = 5
    scale_target_ref {
      api_version = "apps/v1"
      kind        = "Deployment"
      name        = kubernetes_deployment_v1.web.metadata[0].name
    }
  }
}

resource "kubernetes_service_v1" "web" {
  metadata {
    name      = "web"
    namespace = local.space
  }
  spec {
    selector = { app = "web" }
    port { port = 80 }
  }
}

resource "kubernetes_manifest" "budget" {
  manifest = {
    apiVersion = "policy/v1"
    kind       = "PodDisruptionBudget"
    metadata   = { name = "web", namespace = local.space }
    spec       = { maxUnavailable = 1, selector = { matchLabels = { app = "web" } } }
  }
}
