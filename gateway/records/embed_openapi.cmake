# Writes the source OUTPUT, which defines gateway::openapi_parts() with the JSON files in FOLDER.
file(GLOB files RELATIVE ${FOLDER} ${FOLDER}/*.json)
set(parts "")
foreach(name IN LISTS files)
  file(READ ${FOLDER}/${name} json)
  string(APPEND parts "      {\"${name}\", R\"json(${json})json\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"gateway/records/openapi.h\"

std::span<const gateway::OpenApiPart> gateway::openapi_parts() {
  static constexpr OpenApiPart kParts[] = {
${parts}  };
  return kParts;
}
")
