about: AWS, US East (N. Virginia), on demand and without discounts
date: 2026-11-25
source: >-
  public tables made from AWS's price list, and
  https://www.redresscompliance.com/aws-inter-region-transfer-costs-multiregion.html
prices:
  transfer_price: 0.02 USD/GB # from a region in the US to one in Europe, paid by the sender
  disk_price: 0.08 USD/GB/month # EBS gp3, without more than its 3,000 operations a second
  server_price: 2.016 USD/h # EC2 r6i.8xlarge: 32 virtual processors, 256 GiB
