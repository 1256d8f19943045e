#include "common/platform/os/supervisor.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <limits.h>

/* The size of the address; 0: there is no supervisor, or not one behind a local socket. */
static socklen_t find_supervisor(struct sockaddr_un *ret_address)
{
    const char *path = getenv("NOTIFY_SOCKET");
    size_t size = path != nullptr ? strlen(path) : 0;

    *ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
    if (size < 2 || size >= sizeof(ret_address->sun_path) || (path[0] != '/' && path[0] != '@'))
        return 0;
    memcpy(ret_address->sun_path, path, size);
    if (path[0] == '@')
        ret_address->sun_path[0] = '\0'; /* an abstract socket's name */
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
}

/* It stays open, so that a process without a free descriptor is not taken for hung. */
static int line = -1;

bool supervisor_tell(const char *format, ...)
{
    char words[SUPERVISOR_WORDS_MAX];
    struct sockaddr_un address;
    socklen_t address_size = find_supervisor(&address);
    if (address_size == 0)
        return false;

    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(words, sizeof(words), format, arguments);
    va_end(arguments);
    if (line < 0)
        line = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return line >= 0 && size > 0 &&
           sendto(line, words, strnlen(words, sizeof(words)), MSG_DONTWAIT | MSG_NOSIGNAL,
                  (const struct sockaddr *)&address, address_size) >= 0;
}

static bool is_named_like_host(void)
{
    const char *node = getenv("APM2_NODE");
    char host[HOST_NAME_MAX + 1] = "";

    return node != nullptr && gethostname(host, sizeof(host)) == 0 && strcmp(host, node) == 0;
}

enum host_kind supervisor_host(void)
{
    const char *platform = getenv(SUPERVISOR_PLATFORM);

    if (getenv(SUPERVISOR_DEVELOPMENT) != nullptr)
        return HOST_DEVELOPMENT;
    if (platform != nullptr && strcmp(platform, "compose") == 0)
        return HOST_COMPOSE;
    if (platform != nullptr && strcmp(platform, "kubernetes") == 0)
        return is_named_like_host() ? HOST_NAMED_POD : HOST_LABELLED_POD;
    /* As sd_booted(3) does. */
    return access("/run/systemd/system", F_OK) == 0 ? HOST_SYSTEMD : HOST_CONTAINER;
}
