# A Python function as a nightly job, with alarms and a lock. docs/elections/templates.md#tutorial-a-python-job-with-terraform has the steps.

terraform {
  required_version = ">= 1.9"

  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.20"
    }
  }
}

variable "alarm_email" {
  description = "The address that the alarms notify."
  type        = string
}

variable "deletion_protection" {
  description = "Apply false before you destroy."
  type        = bool
  default     = true
}

module "locks" {
  source              = "./modules/tenure-locks"
  name                = "accounts"
  deletion_protection = var.deletion_protection
}

module "job" {
  source              = "./modules/tenure-job"
  name                = "billing"
  function_arn        = aws_lambda_function.billing.arn
  payload             = jsonencode({ fees = { ada = 30, grace = 12 } })
  schedule            = "0 3 * * *"
  time_zone           = "Europe/London"
  max_tries           = 3
  alarm_topic_arn     = aws_sns_topic.alarms.arn
  deletion_protection = var.deletion_protection
}

resource "aws_iam_role_policy_attachment" "locks" {
  role       = aws_iam_role.billing.name
  policy_arn = module.locks.policy_arn
}

# The rest stands for what you already have: a topic, a table and a function.

resource "aws_sns_topic" "alarms" {
  name = "tenure-tutorial-alarms"
}

resource "aws_sns_topic_subscription" "email" {
  topic_arn = aws_sns_topic.alarms.arn
  protocol  = "email"
  endpoint  = var.alarm_email
}

resource "aws_dynamodb_table" "accounts" {
  name                        = "tenure-tutorial-accounts"
  billing_mode                = "PAY_PER_REQUEST"
  hash_key                    = "id"
  deletion_protection_enabled = var.deletion_protection

  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_lambda_function" "billing" {
  function_name    = "tenure-tutorial-billing"
  role             = aws_iam_role.billing.arn
  runtime          = "python3.14"
  handler          = "billing.handler"
  filename         = "billing.zip"
  source_code_hash = filebase64sha256("billing.zip")
  memory_size      = 256
  timeout          = 60

  environment {
    variables = {
      LEASE_API      = module.locks.api_function_arn
      ACCOUNTS_TABLE = aws_dynamodb_table.accounts.name
    }
  }
}

resource "aws_cloudwatch_log_group" "billing" {
  name              = "/aws/lambda/tenure-tutorial-billing"
  retention_in_days = 14
}

resource "aws_iam_role" "billing" {
  name = "tenure-tutorial-billing"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "billing" {
  role = aws_iam_role.billing.name
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [
      {
        Effect   = "Allow"
        Action   = ["dynamodb:GetItem", "dynamodb:PutItem"]
        Resource = aws_dynamodb_table.accounts.arn
      },
      {
        Effect   = "Allow"
        Action   = ["logs:CreateLogStream", "logs:PutLogEvents"]
        Resource = "${aws_cloudwatch_log_group.billing.arn}:*"
      },
    ]
  })
}

output "job_table" {
  description = "For the --table of `tenure job`."
  value       = module.job.table_name
}
