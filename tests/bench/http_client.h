/*
 * http_client - just enough HTTP/1.1 to measure a JSON API at port 2379. Any failure ends the
 * program, because a refused request would be measured as a fast one.
 */
#ifndef APM2_BENCH_HTTP_CLIENT_H
#define APM2_BENCH_HTTP_CLIENT_H

#include <stddef.h>

struct http_client {
    int fd;
    const char *host;
    size_t size;
    char text[4096]; /* what has come since the last request */
};

void http_client_open(struct http_client *client, const char *host);
void http_client_post(struct http_client *client, const char *path, const char *body);
/* Reads once, and blocks if nothing has come. True: the answer is whole. */
bool http_client_read(struct http_client *client);
/* Reads a stream until it has this text. */
void http_client_await(struct http_client *client, const char *text);

#endif
