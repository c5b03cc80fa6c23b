#include "common/s3/documents.h"

#include <gtest/gtest.h>

#include "common/s3/failure.h"
#include "common/s3/times.h"

namespace s3 {
namespace {

// Goal: a listing is decoded, and one that is incomplete is never taken for a short one. Method: a
// document, each of its prefixes, and documents that lack a field.
TEST(S3Documents, ParsesOnlyCompleteListings) {
  const std::string xml =
      "<ListBucketResult><IsTruncated>true</IsTruncated><EncodingType>url</EncodingType>"
      "<NextContinuationToken>a+b</NextContinuationToken><Contents><Key>a+%2B%C3%A4%4</Key>"
      "<Size>7</Size><LastModified>1970-01-01T00:00:01.500Z</LastModified></Contents>"
      "<CommonPrefixes><Prefix>d%20/</Prefix></CommonPrefixes></ListBucketResult>";
  const ListPage page = parse_list_page(xml).value();
  EXPECT_EQ(page.objects, (std::vector<io::ObjectInfo>{{"a +\xc3\xa4%4", 7, 1500}}));
  EXPECT_EQ(page.folders, std::vector<std::string>{"d /"});
  EXPECT_EQ(page.continuation_token, "a+b");
  for (std::size_t size = 0; size < xml.size(); ++size)
    EXPECT_FALSE(parse_list_page(xml.substr(0, size))) << size;
  for (const std::string part : {"<Size>7</Size>", "<Key>a+%2B%C3%A4%4</Key>", "a+b", "1970"})
    EXPECT_FALSE(parse_list_page(std::string(xml).erase(xml.find(part), part.size()))) << part;
  EXPECT_FALSE(parse_uploads_page(
      "<ListMultipartUploadsResult><Upload><Key>k</Key><Initiated>2026-01-01T00:00:00Z</Initiated>"
      "</Upload></ListMultipartUploadsResult>"));
}

// Goal: only a consistent range is accepted. Method: a table.
TEST(S3Documents, ParsesContentRanges) {
  const ContentRange range = parse_content_range("bytes 2-4/10").value();
  EXPECT_EQ(std::tuple(range.start, range.length, range.object_size), std::tuple(2U, 3U, 10U));
  for (const char* bad :
       {"", "bytes ", "bytes */10", "bytes 4-2/10", "bytes 2-10/10", "bytes 2-4/*"})
    EXPECT_FALSE(parse_content_range(bad)) << bad;
}

// Goal: each response gets the kind that decides what callers do. Method: a table.
TEST(S3Failure, ClassifiesResponses) {
  using Kind = io::ObjectError::Kind;
  const std::vector<std::tuple<int, std::string, Kind>> cases = {
      {404, "NoSuchKey", Kind::kNoSuchKey},
      {404, "NoSuchBucket", Kind::kNoSuchBucket},
      {404, "", Kind::kRefused},
      {403, "AccessDenied", Kind::kDenied},
      {400, "ExpiredToken", Kind::kWrongKey},
      {403, "RequestTimeTooSkewed", Kind::kClockSkew},
      {503, "SlowDown", Kind::kUnavailable},
      {200, "InternalError", Kind::kUnavailable},
      {502, "", Kind::kUnavailable},
      {400, "RequestTimeout", Kind::kUnavailable},
      {501, "NotImplemented", Kind::kRefused},
      {301, "PermanentRedirect", Kind::kWrongEndpoint}};
  for (const auto& [status, code, kind] : cases) {
    const std::string body =
        code.empty() ? "<html>" : " \n<Error><Code>" + code + "</Code></Error>";
    EXPECT_EQ(failure_of({.status = status, .body = body}).kind, kind) << status << code;
  }
  EXPECT_EQ(failure_of({301,
                        {{"X-Amz-Bucket-Region", "eu-west-1"}},
                        "<Error><Code>Moved</Code><Message>a\nb</Message><Token>t</Token></Error>"})
                .cause,
            "the endpoint or the region is wrong; the bucket is in the region eu-west-1 (HTTP 301 "
            "Moved: a?b)");
}

// Goal: Azure's listings and dates are understood, and no other document counts as an empty
// listing. Method: examples.
TEST(AzureDocuments, ParsesListings) {
  const std::string time = "Sun, 01 Mar 2026 12:00:05 GMT";
  const ListPage page =
      parse_blob_page(
          "\uFEFF<EnumerationResults><Blobs><BlobPrefix><Name>%20/</Name></BlobPrefix><Blob><Name "
          "Encoded='true'>a+%20</Name><Properties><Content-Length>3</"
          "Content-Length><Last-Modified>" +
          time + "</Last-Modified></Properties></Blob></Blobs><NextMarker /></EnumerationResults>")
          .value();
  EXPECT_EQ(page.folders.at(0), "%20/");
  EXPECT_EQ(page.objects.at(0).key, "a+ ");
  EXPECT_EQ(format_header_time(page.objects.at(0).modified_ms), time);
  EXPECT_FALSE(page.continuation_token || page.has_directories);
  EXPECT_FALSE(parse_blob_page("<EnumerationResults><Containers/></EnumerationResults>"));
  EXPECT_FALSE(parse_blob_page(
      "<EnumerationResults><Blobs><Blob><Name>a</Name></Blob></Blobs></EnumerationResults>"));
}

// Goal: the details of Azure and Google name the cause. Method: an example of each.
TEST(AzureDocuments, ErrorsUseTheirDetails) {
  EXPECT_EQ(
      failure_of({.status = 403,
                  .body =
                      "<Error><Code>AuthenticationFailed</Code><AuthenticationErrorDetail>Request "
                      "date header too old: x</AuthenticationErrorDetail></Error>"})
          .kind,
      io::ObjectError::Kind::kClockSkew);
  EXPECT_EQ(parse_error("<Error><Message>No.\nRequestId:1</Message><Details>Why.</Details></Error>")
                .value()
                .message,
            "No. Why.");
}

}  // namespace
}  // namespace s3
