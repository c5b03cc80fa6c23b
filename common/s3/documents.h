// Parses and writes the XML documents of S3, STS and Azure, and parses S3's Content-Range header.
// The functions are pure. The parsers return nothing for text that is not what they expect.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/object_store.h"
#include "common/s3/credentials.h"

namespace s3 {

// The texts are short and printable, whatever the server sent.
struct ErrorDocument {
  std::string code;
  std::string message;
  std::string region;  // Some errors name the bucket's region.
  std::string key;     // The errors in the response to DeleteObjects name a key.
};

struct ListPage {
  std::vector<io::ObjectInfo> objects;
  std::vector<std::string> folders;
  std::optional<std::string> continuation_token;  // It is set if the listing goes on.
  bool has_directories = false;                   // The Azure account has a hierarchical namespace.
};

struct UnfinishedUpload {
  std::string key;
  std::string id;
  base::WallMs begun_ms = 0;
};

struct UploadsPage {
  std::vector<UnfinishedUpload> uploads;
  bool is_truncated = false;
  std::string next_key;
  std::string next_id;
};

struct UploadedPart {
  std::string etag;
  std::string checksum;  // It is empty unless the upload uses CRC32C.
};

struct ContentRange {
  std::uint64_t start = 0;
  std::uint64_t length = 0;
  std::uint64_t object_size = 0;
};

std::optional<ErrorDocument> parse_error(std::string_view xml);
std::optional<ListPage> parse_list_page(std::string_view xml);
std::optional<ListPage> parse_blob_page(std::string_view xml);
std::optional<UploadsPage> parse_uploads_page(std::string_view xml);
std::optional<std::string> parse_upload_id(std::string_view xml);
bool is_completed_upload(std::string_view xml);
// Returns the errors for the keys that were not deleted.
std::optional<std::vector<ErrorDocument>> parse_delete_result(std::string_view xml);
std::optional<Credentials> parse_web_identity_credentials(std::string_view xml);
std::optional<ContentRange> parse_content_range(std::string_view header);
std::optional<std::uint64_t> parse_size(std::string_view digits);

std::string complete_upload_body(std::span<const UploadedPart> parts);
std::string block_list_body(std::span<const std::string> block_ids);
std::string delete_body(std::span<const std::string> keys);

// Shortens text from a server, and replaces what could forge a line of the log.
std::string printable(std::string_view text);

}  // namespace s3
