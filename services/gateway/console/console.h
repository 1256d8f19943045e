/*
 * console - the pages that show a cluster in a browser. docs/console.md describes them.
 *
 * The gateway only serves the files of files/, which are compiled in. Their scripts read the native
 * API with the same credentials.
 */
#ifndef APM2_GATEWAY_CONSOLE_H
#define APM2_GATEWAY_CONSOLE_H

#include "services/gateway/server/api.h"

extern const struct api console_api;

struct console_file {
    const char *name;
    const unsigned char *bytes;
    size_t size;
};

/* meson.build lists them. The last row has a null name. */
extern const struct console_file console_files[];

#endif
