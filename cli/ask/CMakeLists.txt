moldau_program(moldau-ask SOURCES main.cc DEPS base control host host_grpc)
