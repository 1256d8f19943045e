/*
 * program - the services of a node, and where their programs are.
 *
 * A program is looked for beside the executable that asks, in the sbin and libexec
 * directories beside that, and in the sibling directories of a build tree.
 */
#ifndef APM2_PROGRAM_H
#define APM2_PROGRAM_H

#include "schemas/services.def"

#define NODE_SERVICE_ENUM(NAME, name, purpose) NODE_SERVICE_##NAME,
enum node_service { NODE_SERVICES(NODE_SERVICE_ENUM) NODE_SERVICE_END };
#undef NODE_SERVICE_ENUM

/* "anti-entropy" */
const char *node_service_name(enum node_service service);

/* By its name, with or without "apm2-"; NODE_SERVICE_END when there is none. */
enum node_service node_service_find(const char *name);

/* The gateway is no service of a node. A development node has one if its directory has this. */
#define DEV_GATEWAY_CONFIG "/conf.d/gateway.yaml"

#define PROGRAM_PATH_MAX 256u

/* `room`: the service's folder in services/. False: the program was not found. */
bool program_find(const char *room, const char *name, char ret_path[PROGRAM_PATH_MAX]);

#endif
