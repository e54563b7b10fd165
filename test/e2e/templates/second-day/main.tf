# Every kind, with few inputs. The jobs are suspended, so their work need not exist.

data "aws_caller_identity" "this" {}

data "aws_region" "this" {}

locals {
  account = data.aws_caller_identity.this.account_id
  region  = data.aws_region.this.region
}

module "election" {
  source = "./modules/election"
  name   = "reports.eu"
}

module "other" {
  source = "./modules/election"
  name   = "other"
}

module "locks" {
  source = "./modules/locks"
  name   = "accounts"
}

module "job" {
  source       = "./modules/function-job"
  name         = "billing"
  schedule     = "@daily"
  suspended    = true
  function_arn = "arn:aws:lambda:${local.region}:${local.account}:function:billing"
}

module "container" {
  source             = "./modules/container-job"
  name               = "export"
  schedule           = "@daily"
  suspended          = true
  cluster_arn        = "arn:aws:ecs:${local.region}:${local.account}:cluster/jobs"
  family             = "export"
  container_name     = "work"
  role_arns          = [aws_iam_role.candidate.arn]
  subnet_ids         = ["subnet-00000001"]
  security_group_ids = ["sg-00000001"]
}

resource "aws_iam_role" "candidate" {
  name = "candidate"
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { AWS = "arn:aws:iam::${local.account}:root" }
    }]
  })
}

resource "aws_iam_role_policy_attachment" "candidate" {
  role       = aws_iam_role.candidate.name
  policy_arn = module.election.policy_arn
}

output "suite" {
  value = {
    election       = module.election
    locks          = module.locks
    job            = module.job
    container      = module.container
    candidate_role = aws_iam_role.candidate.arn
  }
}
