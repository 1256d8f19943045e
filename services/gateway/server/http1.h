/*
 * http1 - libmicrohttpd's callbacks: takes a request from its first line to its handler.
 *
 * A refusal waits for the end of a body that is within the limit, which keeps the connection open.
 */
#ifndef APM2_GATEWAY_HTTP1_H
#define APM2_GATEWAY_HTTP1_H

#include <microhttpd.h>

void *http1_on_line(void *unused, const char *uri, struct MHD_Connection *http);
/* The library would turn %2F into a separator, and end the path at %00. */
size_t http1_keep_escapes(void *unused, struct MHD_Connection *http, char *text);
enum MHD_Result http1_on_data(void *unused, struct MHD_Connection *http, const char *path,
                              const char *method, const char *version, const char *data,
                              size_t *size, void **context);
void http1_on_end(void *unused, struct MHD_Connection *http, void **context,
                  enum MHD_RequestTerminationCode code);

#endif
