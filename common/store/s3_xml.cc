#include "common/store/s3_xml.h"

#include <expat.h>

#include <algorithm>
#include <memory>
#include <new>
#include <utility>

#include "common/base/strings.h"

namespace mr {
namespace {

constexpr size_t kXmlBytesMax = 16u << 20;
constexpr size_t kXmlDepthMax = 16;
constexpr size_t kXmlElementsMax = 100'000;

struct XmlBuilder {
  XML_Parser parser;
  std::vector<XmlElement> open;  // from the root to the current element
  XmlElement root;
  size_t elements = 0;
  std::string_view refusal;

  void Refuse(std::string_view why) {
    refusal = why;
    ::XML_StopParser(parser, XML_FALSE);
  }
};

XmlBuilder& Builder(void* data) { return *static_cast<XmlBuilder*>(data); }

void OnXmlStart(void* data, const char* name, const char** /*attributes*/) {
  XmlBuilder& builder = Builder(data);
  if (builder.open.size() == kXmlDepthMax) return builder.Refuse("it has too many levels");
  if (++builder.elements > kXmlElementsMax) return builder.Refuse("it has too many elements");
  builder.open.push_back({name, "", {}});
}

void OnXmlEnd(void* data, const char* /*name*/) {
  XmlBuilder& builder = Builder(data);
  XmlElement ended = std::move(builder.open.back());
  builder.open.pop_back();
  if (!ended.children.empty()) ended.text.clear();  // white space between them
  if (builder.open.empty()) {
    builder.root = std::move(ended);
  } else {
    builder.open.back().children.push_back(std::move(ended));
  }
}

void OnXmlText(void* data, const char* text, int size) {
  XmlBuilder& builder = Builder(data);
  if (!builder.open.empty()) builder.open.back().text.append(text, static_cast<size_t>(size));
}

void OnXmlDoctype(void* data, const char* /*name*/, const char* /*system*/, const char* /*public*/,
                  int /*has_subset*/) {
  Builder(data).Refuse("it declares a document type");
}

tl::unexpected<Error> BadXml(std::string_view why) {
  return Fail(ErrorCode::kDataLoss, StrCat("the answer is not the expected XML: ", why));
}

std::string XmlEscape(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '<' || c == '>' || c == '&' || c == '"' || byte < 0x20) {
      out += StrCat("&#", static_cast<int>(byte), ";");
    } else {
      out += c;
    }
  }
  return out;
}

}  // namespace

const XmlElement* XmlElement::Child(std::string_view wanted) const {
  const auto found = std::ranges::find(children, wanted, &XmlElement::name);
  return found == children.end() ? nullptr : &*found;
}

const std::string& XmlElement::TextOf(std::string_view child) const {
  static const std::string kNone;
  const XmlElement* const found = Child(child);
  return found == nullptr ? kNone : found->text;
}

Result<XmlElement> ParseXml(std::string_view text) {
  if (text.size() > kXmlBytesMax) return BadXml("it is larger than 16 MiB");
  // A server that needs minutes sends white space in the meantime, but XML must begin at once.
  text = Trim(text);
  const std::unique_ptr<XML_ParserStruct, decltype(&::XML_ParserFree)> parser(
      ::XML_ParserCreate(nullptr), &::XML_ParserFree);
  if (parser == nullptr) throw std::bad_alloc();
  XmlBuilder builder{parser.get(), {}, {}, 0, {}};
  ::XML_SetUserData(parser.get(), &builder);
  ::XML_SetElementHandler(parser.get(), &OnXmlStart, &OnXmlEnd);
  ::XML_SetCharacterDataHandler(parser.get(), &OnXmlText);
  ::XML_SetStartDoctypeDeclHandler(parser.get(), &OnXmlDoctype);
  const int size = static_cast<int>(text.size());
  if (::XML_Parse(parser.get(), text.data(), size, XML_TRUE) == XML_STATUS_OK)
    return std::move(builder.root);
  if (!builder.refusal.empty()) return BadXml(builder.refusal);
  return BadXml(::XML_ErrorString(::XML_GetErrorCode(parser.get())));
}

std::string CompleteUploadXml(std::span<const UploadedPart> parts) {
  std::string out = "<CompleteMultipartUpload>";
  for (const UploadedPart& part : parts) {
    out += StrCat("<Part><PartNumber>", part.number, "</PartNumber><ETag>", XmlEscape(part.etag),
                  "</ETag></Part>");
  }
  return out + "</CompleteMultipartUpload>";
}

std::string DeleteObjectsXml(std::span<const std::string> keys) {
  std::string out = "<Delete><Quiet>true</Quiet>";
  for (const std::string& key : keys)
    out += StrCat("<Object><Key>", XmlEscape(key), "</Key></Object>");
  return out + "</Delete>";
}

}  // namespace mr
