// The entry point of moldau-services, the one file behind five programs of the container image.
// They share most of their code, so separate files would make the image much larger.
#include <cstdio>
#include <string_view>

// CMakeLists.txt gives these names to the programs' own main functions.
extern "C" {
int moldau_main(int argc, char** argv);
int moldau_ask_main(int argc, char** argv);
int moldau_broker_main(int argc, char** argv);
int moldau_controller_main(int argc, char** argv);
int moldau_operator_main(int argc, char** argv);
}

int main(int argc, char** argv) {
  const std::string_view path = argc > 0 ? argv[0] : "";
  const std::string_view name = path.substr(path.rfind('/') + 1);
  if (name == "moldau") return moldau_main(argc, argv);
  if (name == "moldau-ask") return moldau_ask_main(argc, argv);
  if (name == "moldau-broker") return moldau_broker_main(argc, argv);
  if (name == "moldau-controller") return moldau_controller_main(argc, argv);
  if (name == "moldau-operator") return moldau_operator_main(argc, argv);
  std::fputs(
      "This file must be called as moldau, moldau-broker, moldau-controller, moldau-operator or "
      "moldau-ask.\n",
      stderr);
  return 2;
}
