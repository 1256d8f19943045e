#include "tests/bench/http_client.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void check(const struct http_client *client, bool holds, const char *what)
{
    if (holds)
        return;
    (void)fprintf(stderr, "http: %s: %s failed (%s)\n%s\n", client->host, what, strerror(errno),
                  client->text);
    exit(1);
}

void http_client_open(struct http_client *client, const char *host)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(2379)};
    const struct timeval patience = {.tv_sec = 30};
    const int on = 1;

    *client = (struct http_client){.fd = socket(AF_INET, SOCK_STREAM, 0), .host = host};
    check(client,
          client->fd >= 0 && inet_pton(AF_INET, host, &address.sin_addr) == 1 &&
              setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) == 0 &&
              setsockopt(client->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0 &&
              connect(client->fd, (struct sockaddr *)&address, sizeof(address)) == 0,
          "connecting");
}

void http_client_post(struct http_client *client, const char *path, const char *body)
{
    char request[1024];
    int size = snprintf(request, sizeof(request),
                        "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %zu\r\n\r\n%s", path,
                        client->host, strlen(body), body);

    client->size = 0;
    client->text[0] = 0;
    check(client, size < (int)sizeof(request) && write(client->fd, request, (size_t)size) == size,
          "sending");
}

static void read_more(struct http_client *client)
{
    static const char success[] = "HTTP/1.1 200";
    ssize_t n =
        read(client->fd, client->text + client->size, sizeof(client->text) - 1 - client->size);

    check(client, n > 0, "reading");
    client->size += (size_t)n;
    client->text[client->size] = 0;
    check(client,
          client->size < strlen(success) || strncmp(client->text, success, strlen(success)) == 0,
          "the request");
}

bool http_client_read(struct http_client *client)
{
    static const char name[] = "Content-Length:";

    read_more(client);
    const char *end = strstr(client->text, "\r\n\r\n"), *length = strstr(client->text, name);
    if (end == nullptr)
        return false;
    if (length == nullptr)
        return strstr(end, "\r\n0\r\n") != nullptr &&
               strcmp(client->text + client->size - 4, "\r\n\r\n") == 0;
    return strlen(end + 4) >= strtoull(length + strlen(name), nullptr, 10);
}

void http_client_await(struct http_client *client, const char *text)
{
    while (strstr(client->text, text) == nullptr)
        read_more(client);
}
