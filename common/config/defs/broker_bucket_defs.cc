// The configs of brokers that say where the bucket is and how it is reached.
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"
#include "common/config/tier_config.h"

namespace config {
namespace {

constexpr std::string_view kBucketProviders[] = {"s3", "gcs", "azure"};
constexpr std::string_view kBucketChecksums[] = {"auto", "crc32c", "md5"};

constexpr Def kBrokerBucketDefs[] = {
    {.name = "moldau.s3.access.key.file",
     .type = Type::kString,
     .default_value = std::nullopt,
     .level = 9,
     .store = to<&TierConfig::access_key_file>,
     .documentation = "A file with the bucket's access key ID. If it is unset, the AWS_* "
                      "environment variables supply the credentials."},
    {.name = "moldau.s3.account",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_storage_account},
     .level = 11,
     .store = to<&TierConfig::account>,
     .documentation = "The Azure storage account that has the container."},
    {.name = "moldau.s3.bucket",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_name},
     .level = 9,
     .store = to<&TierConfig::bucket>,
     .documentation = "The bucket, or the Azure container, for tiered topics and the backup. "
                      "Setting it on all brokers enables both."},
    {.name = "moldau.s3.ca.file",
     .type = Type::kString,
     .default_value = std::nullopt,
     .level = 9,
     .store = to<&TierConfig::ca_file>,
     .documentation = "A PEM file with the certificate authorities of the endpoint. If it is "
                      "unset, those of the system and of AWS_CA_BUNDLE are trusted."},
    {.name = "moldau.s3.checksum",
     .type = Type::kString,
     .default_value = "auto",
     .allowed = {.one_of = kBucketChecksums},
     .level = 11,
     .store = to<&TierConfig::checksum>,
     .documentation =
         "The checksum with which the server verifies uploads. With auto, it is CRC32C on Amazon "
         "S3 and MD5 elsewhere, because some servers ignore or refuse CRC32C."},
    {.name = "moldau.s3.encryption",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_encryption},
     .level = 11,
     .store = to<&TierConfig::encryption>,
     .documentation = "The server-side encryption that uploads to S3 request: AES256, aws:kms or "
                      "aws:kms:dsse. If it is unset, the bucket's default applies."},
    {.name = "moldau.s3.encryption.key",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_encryption_key},
     .level = 11,
     .store = to<&TierConfig::encryption_key>,
     .documentation = "The ID or ARN of the KMS key for moldau.s3.encryption."},
    {.name = "moldau.s3.endpoint",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_endpoint},
     .level = 9,
     .store = to<&TierConfig::endpoint>,
     .documentation = "The URL of the service, such as https://minio.example:9000. If it is unset, "
                      "the provider's public endpoint applies."},
    {.name = "moldau.s3.metadata.endpoint",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_endpoint},
     .level = 11,
     .store = to<&TierConfig::metadata_endpoint>,
     .documentation = "The URL of the metadata service that issues credentials on GKE, Compute "
                      "Engine, EC2 or ECS. If it is unset, no such service is asked."},
    {.name = "moldau.s3.part.bytes",
     .type = Type::kLong,
     .default_value = "16777216",
     .allowed = {.min = 5242880, .max = 1073741824},
     .level = 9,
     .store = to<&TierConfig::part_bytes>,
     .documentation = "The size of the parts in which larger objects are uploaded."},
    {.name = "moldau.s3.path.style",
     .type = Type::kBoolean,
     .default_value = std::nullopt,
     .level = 9,
     .store = to<&TierConfig::path_style>,
     .documentation = "Whether URLs name the bucket in the path instead of the host. If it is "
                      "unset, they do so when moldau.s3.endpoint is set."},
    {.name = "moldau.s3.prefix",
     .type = Type::kString,
     .default_value = "",
     .allowed = {.check = check_bucket_prefix},
     .level = 9,
     .store = to<&TierConfig::prefix>,
     .documentation =
         "The folder of the bucket that holds this cluster's objects. Each cluster needs its own."},
    {.name = "moldau.s3.provider",
     .type = Type::kString,
     .default_value = "s3",
     .allowed = {.one_of = kBucketProviders},
     .level = 11,
     .store = to<&TierConfig::provider>,
     .documentation = "The service that has the bucket: Amazon S3 or a compatible server, Google "
                      "Cloud Storage, or Azure Blob Storage."},
    {.name = "moldau.s3.proxy",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_proxy},
     .level = 11,
     .store = to<&TierConfig::proxy>,
     .documentation = "The proxy for HTTPS requests to the bucket and its token service, as "
                      "http://HOST:PORT, or `none`. If it is unset, HTTPS_PROXY applies."},
    {.name = "moldau.s3.region",
     .type = Type::kString,
     .default_value = std::nullopt,
     .allowed = {.check = check_bucket_region},
     .level = 9,
     .store = to<&TierConfig::region>,
     .documentation =
         "The bucket's region. If it is unset, AWS_REGION applies, and then us-east-1."},
    {.name = "moldau.s3.request.timeout.ms",
     .type = Type::kInt,
     .default_value = "30000",
     .allowed = {.min = 1},
     .level = 9,
     .store = to<&TierConfig::request_timeout_ms>,
     .documentation = "The time without progress after which a request to the bucket fails."},
    {.name = "moldau.s3.secret.key.file",
     .type = Type::kString,
     .default_value = std::nullopt,
     .level = 9,
     .store = to<&TierConfig::secret_key_file>,
     .documentation = "A file with the secret access key that belongs to "
                      "moldau.s3.access.key.file, or with the key of the Azure storage account."},
};

}  // namespace

std::span<const Def> broker_bucket_defs() { return kBrokerBucketDefs; }

}  // namespace config
