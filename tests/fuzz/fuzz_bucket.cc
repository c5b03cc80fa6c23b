// Fuzzes what brokers read from a bucket: S3's documents and headers, credentials, keys, manifests
// and their pages. Every parser gets the whole input.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/tier/audit/segment_description.h"
#include "broker/tier/core/keys.h"
#include "broker/tier/core/manifest.h"
#include "common/base/bytes.h"
#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "common/s3/credentials.h"
#include "common/s3/documents.h"
#include "common/s3/failure.h"
#include "common/s3/proxy.h"
#include "common/s3/times.h"

namespace {

namespace tier = broker::tier;

void check_s3_documents(std::string_view text) {
  const std::string cause = s3::failure_of({.status = 400, .body = std::string(text)}).cause;
  CHECK(cause.size() < 2000 && std::ranges::all_of(cause, [](char c) { return c >= ' '; }));
  for (const auto& page : {s3::parse_list_page(text), s3::parse_blob_page(text)}) {
    if (!page) continue;
    for (const io::ObjectInfo& object : page->objects) CHECK(!object.key.empty());
  }
  if (const auto page = s3::parse_uploads_page(text)) {
    for (const s3::UnfinishedUpload& upload : page->uploads) CHECK(!upload.id.empty());
  }
  CHECK(s3::parse_upload_id(text) != "");
  if (const auto range = s3::parse_content_range(text))
    CHECK(range->length > 0 && range->length <= range->object_size - range->start);
  for (const auto& keys : {s3::parse_web_identity_credentials(text), s3::parse_profile(text, "p"),
                           s3::parse_container_credentials(text)})
    CHECK(!keys || (keys->is_usable() && keys->renew_after(0) > base::Duration::zero()));
  if (const auto token = s3::parse_access_token(text, 0))
    CHECK(token->is_bearer() && token->expires_ms >= 0 && !token->token.contains('\n'));
  const std::string reason = s3::parse_token_error(text);
  CHECK(reason.size() < 1000 && !reason.contains('\n'));
  if (const auto proxy = s3::parse_proxy(text))
    CHECK(!proxy->server.has_tls && !proxy->authorization.contains('\n'));
  s3::bypasses_proxy(text, {.host = "127.0.0.1"});
  s3::parse_delete_result(text);
  s3::is_completed_upload(text);
  s3::parse_header_time(text);
}

// The checksum is added here, because the fuzzer would never guess it.
std::string with_checksum(std::string_view text) {
  std::array<std::byte, 4> checksum{};
  base::store_be(checksum.data(), base::crc32c(base::as_bytes(text)));
  return std::string(text).append(base::as_text(checksum));
}

void check_manifest(const std::string& bytes) {
  const tier::Page listed{.start = base::Offset(0), .end = base::Offset(1)};
  if (const auto segments = tier::decode_page(bytes, listed)) CHECK(segments->size() == 1);
  const auto manifest = tier::decode_manifest(bytes);
  if (!manifest) return;
  const std::string encoded = tier::encode_manifest(*manifest);
  CHECK(tier::encode_manifest(tier::decode_manifest(encoded).value()) == encoded);
  if (!manifest->pages.empty() || manifest->start == manifest->end) return;
  CHECK(manifest->find(manifest->start) != nullptr && manifest->find(manifest->end) == nullptr);
  CHECK(manifest->totals().segments == manifest->tail.size());
}

// The first line is a segment's description, and the rest its indexes.
void check_description(std::string_view text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  auto description = tier::audit::parse_description(line);
  if (!description) return;
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  if (tier::audit::add_indexes(*description, text))
    CHECK(description->entry.start < description->entry.end);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_s3_documents(text);
  check_manifest(with_checksum(text));
  check_description(text);
  if (const auto key = tier::parse_key("", text)) CHECK(text.starts_with(key->topic));
  if (const auto folder = tier::parse_topic_folder("", text))
    CHECK(text.starts_with(folder->topic));
  return 0;
}
