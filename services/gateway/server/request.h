/*
 * request - libmicrohttpd's callbacks: takes a request from its first line to its handler.
 *
 * A refusal waits for the end of a body that is within the limit, which keeps the connection open.
 */
#ifndef APM2_GATEWAY_REQUEST_H
#define APM2_GATEWAY_REQUEST_H

#include <microhttpd.h>

/* For a route that needs no credentials, if none were shown. */
#define REQUEST_STRANGER_BYTES_MAX 4096u

void *request_on_line(void *unused, const char *uri, struct MHD_Connection *http);
/* The library would turn %2F into a separator, and end the path at %00. */
size_t request_keep_escapes(void *unused, struct MHD_Connection *http, char *text);
enum MHD_Result request_on_data(void *unused, struct MHD_Connection *http, const char *path,
                                const char *method, const char *version, const char *data,
                                size_t *size, void **context);
void request_on_end(void *unused, struct MHD_Connection *http, void **context,
                    enum MHD_RequestTerminationCode code);

struct exchange;
struct server;

/* The request is whole. Runs its handler, at once or in requests_turn. */
void request_handle(struct exchange *exchange);
void request_refuse_memory(struct exchange *exchange);

/* Parses large bodies and runs their handlers, for about a millisecond. */
void requests_turn(struct server *server);

#endif
