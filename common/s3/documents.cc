#include "common/s3/documents.h"

#include <charconv>
#include <pugixml.hpp>

#include "common/base/calendar.h"
#include "common/base/encoding/percent.h"
#include "common/base/text.h"
#include "common/s3/times.h"

namespace s3 {
namespace {

constexpr std::size_t kQuotedBytesMax = 400;
constexpr std::string_view kXmlNamespace = R"( xmlns="http://s3.amazonaws.com/doc/2006-03-01/">)";

// pugixml expands no entities that a document declares, and opens no files for it.
class XmlDocument {
 public:
  explicit XmlDocument(std::string_view xml) {
    // While S3 completes an upload, it sends spaces to keep the connection open.
    xml = base::trim(xml);
    if (!document_.load_buffer(xml.data(), xml.size(), pugi::parse_default, pugi::encoding_utf8))
      document_.reset();
  }
  pugi::xml_node root(const char* name) const { return document_.child(name); }

 private:
  pugi::xml_document document_;
};

std::string_view text_of(pugi::xml_node parent, const char* child) {
  return parent.child_value(child);
}

ErrorDocument error_of(pugi::xml_node error) {
  // Azure has no code of its own for a wrong clock. Its other details quote the signature.
  const bool is_skewed =
      text_of(error, "AuthenticationErrorDetail").starts_with("Request date header too");
  // Azure adds lines with the request's ID and time. Google names the missing permission in
  // Details.
  const std::string_view text = text_of(error, "Message");
  std::string message(text.substr(0, text.find("\nRequestId:")));
  message.append(" ").append(text_of(error, "Details"));
  return {.code = is_skewed ? "RequestTimeTooSkewed" : printable(text_of(error, "Code")),
          .message = printable(message),
          .region = printable(text_of(error, "Region")),
          .key = printable(text_of(error, "Key"))};
}

// A listing encodes its keys like the values of a form if it says so, because XML cannot carry
// every character.
std::string key_of(pugi::xml_node parent, const char* child, bool is_encoded) {
  const std::string_view text = text_of(parent, child);
  return is_encoded ? base::percent_decode(text, true).text : std::string(text);
}

std::string blob_name_of(pugi::xml_node entry) {
  const pugi::xml_node name = entry.child("Name");
  return name.attribute("Encoded").as_bool() ? base::percent_decode(name.child_value(), false).text
                                             : name.child_value();
}

std::string xml_element(std::string_view name, std::string_view text) {
  std::string xml = "<" + std::string(name) + ">";
  for (const char c : text) {
    if (c == '<' || c == '>' || c == '&' || c == '\r' || c == '\n') {
      xml += "&#" + std::to_string(c) + ";";
    } else {
      xml += c;
    }
  }
  return xml + "</" + std::string(name) + ">";
}

}  // namespace

std::optional<ErrorDocument> parse_error(std::string_view xml) {
  const XmlDocument document(xml);
  if (const auto error = document.root("Error")) return error_of(error);
  if (const auto error = document.root("ErrorResponse").child("Error")) return error_of(error);
  return std::nullopt;
}

std::optional<ListPage> parse_list_page(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node root = document.root("ListBucketResult");
  if (!root) return std::nullopt;
  const bool is_encoded = text_of(root, "EncodingType") == "url";
  ListPage page;
  for (const pugi::xml_node each : root.children("Contents")) {
    const auto size = parse_size(text_of(each, "Size"));
    const auto modified = base::parse_calendar(text_of(each, "LastModified"));
    if (!size || !modified || text_of(each, "Key").empty()) return std::nullopt;
    page.objects.push_back({key_of(each, "Key", is_encoded), *size, *modified});
  }
  for (const pugi::xml_node each : root.children("CommonPrefixes"))
    page.folders.push_back(key_of(each, "Prefix", is_encoded));
  if (text_of(root, "IsTruncated") == "true") {
    page.continuation_token = text_of(root, "NextContinuationToken");
    if (page.continuation_token->empty()) return std::nullopt;
  }
  return page;
}

std::optional<ListPage> parse_blob_page(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node root = document.root("EnumerationResults");
  // The listing of an account's containers has the same root.
  if (!root.child("Blobs")) return std::nullopt;
  ListPage page;
  for (const pugi::xml_node each : root.child("Blobs").children()) {
    const std::string name = blob_name_of(each);
    if (name.empty()) return std::nullopt;
    const pugi::xml_node properties = each.child("Properties");
    if (!text_of(properties, "ResourceType").empty()) page.has_directories = true;
    if (std::string_view(each.name()) == "BlobPrefix") {
      page.folders.push_back(name);
      continue;
    }
    const auto size = parse_size(text_of(properties, "Content-Length"));
    const auto modified = parse_header_time(text_of(properties, "Last-Modified"));
    if (!size || !modified) return std::nullopt;
    page.objects.push_back({name, *size, *modified});
  }
  if (!text_of(root, "NextMarker").empty()) page.continuation_token = text_of(root, "NextMarker");
  return page;
}

std::optional<UploadsPage> parse_uploads_page(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node root = document.root("ListMultipartUploadsResult");
  if (!root) return std::nullopt;
  UploadsPage page{.is_truncated = text_of(root, "IsTruncated") == "true",
                   .next_key = root.child_value("NextKeyMarker"),
                   .next_id = root.child_value("NextUploadIdMarker")};
  for (const pugi::xml_node each : root.children("Upload")) {
    const auto begun = base::parse_calendar(text_of(each, "Initiated"));
    // Without its ID, the request that aborts an upload would delete the object of that key.
    if (!begun || text_of(each, "Key").empty() || text_of(each, "UploadId").empty()) return {};
    page.uploads.push_back({each.child_value("Key"), each.child_value("UploadId"), *begun});
  }
  return page;
}

std::optional<std::string> parse_upload_id(std::string_view xml) {
  const XmlDocument document(xml);
  const std::string id = document.root("InitiateMultipartUploadResult").child_value("UploadId");
  return id.empty() ? std::nullopt : std::optional(id);
}

bool is_completed_upload(std::string_view xml) {
  return !XmlDocument(xml).root("CompleteMultipartUploadResult").empty();
}

std::optional<std::vector<ErrorDocument>> parse_delete_result(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node root = document.root("DeleteResult");
  if (!root) return std::nullopt;
  std::vector<ErrorDocument> errors;
  for (const pugi::xml_node each : root.children("Error")) {
    if (text_of(each, "Code") != "NoSuchKey") errors.push_back(error_of(each));
  }
  return errors;
}

std::optional<Credentials> parse_web_identity_credentials(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node node = document.root("AssumeRoleWithWebIdentityResponse")
                                  .child("AssumeRoleWithWebIdentityResult")
                                  .child("Credentials");
  const auto field = [&](const char* name) { return std::string(base::trim(text_of(node, name))); };
  const Credentials found{.access_key = field("AccessKeyId"),
                          .secret_key = field("SecretAccessKey"),
                          .token = field("SessionToken"),
                          .expires_ms = base::parse_calendar(field("Expiration"))};
  return found.is_usable() ? std::optional(found) : std::nullopt;
}

std::optional<ContentRange> parse_content_range(std::string_view header) {
  constexpr std::string_view kUnit = "bytes ";
  if (!header.starts_with(kUnit)) return std::nullopt;
  const auto halves = base::split(header.substr(kUnit.size()), '/');
  const auto ends = base::split(halves.front(), '-');
  if (halves.size() != 2 || ends.size() != 2) return std::nullopt;
  const auto first = parse_size(ends[0]);
  const auto last = parse_size(ends[1]);
  const auto size = parse_size(halves[1]);
  if (!first || !last || !size || *first > *last || *last >= *size) return std::nullopt;
  return ContentRange{.start = *first, .length = *last - *first + 1, .object_size = *size};
}

std::optional<std::uint64_t> parse_size(std::string_view digits) {
  std::uint64_t size = 0;
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), size);
  return error == std::errc() && end == digits.end() ? std::optional(size) : std::nullopt;
}

std::string complete_upload_body(std::span<const UploadedPart> parts) {
  std::string xml = "<CompleteMultipartUpload" + std::string(kXmlNamespace);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    xml += "<Part>" + xml_element("PartNumber", std::to_string(i + 1)) +
           xml_element("ETag", parts[i].etag);
    if (!parts[i].checksum.empty()) xml += xml_element("ChecksumCRC32C", parts[i].checksum);
    xml += "</Part>";
  }
  return xml + "</CompleteMultipartUpload>";
}

std::string block_list_body(std::span<const std::string> block_ids) {
  std::string xml = R"(<?xml version="1.0" encoding="utf-8"?><BlockList>)";
  // Latest also finds a block that an earlier attempt has committed.
  for (const std::string& id : block_ids) xml += xml_element("Latest", id);
  return xml + "</BlockList>";
}

std::string delete_body(std::span<const std::string> keys) {
  std::string xml = "<Delete" + std::string(kXmlNamespace);
  for (const std::string& key : keys) xml += "<Object>" + xml_element("Key", key) + "</Object>";
  return xml + "<Quiet>true</Quiet></Delete>";
}

std::string printable(std::string_view text) {
  std::string shown(base::trim(text).substr(0, kQuotedBytesMax));
  for (char& c : shown) {
    if (c < ' ' || c > '~') c = '?';
  }
  return shown;
}

}  // namespace s3
