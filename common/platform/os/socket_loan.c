#include "common/platform/os/socket_loan.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/platform/os/descriptors.h"

#define TCP_TYPE (SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK)
constexpr int PATIENCE_S = 5;
constexpr int BACKLOG = 16;

/* The borrower sends an address family. The lender answers with an errno, or 0 and a descriptor. */
struct loan {
    struct msghdr message;
    struct iovec part;
    int error_number;
    alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
};

static void loan_init(struct loan *loan)
{
    *loan = (struct loan){
        .message = {.msg_iov = &loan->part,
                    .msg_iovlen = 1,
                    .msg_control = loan->control,
                    .msg_controllen = sizeof(loan->control)},
        .part = {&loan->error_number, sizeof(loan->error_number)},
    };
}

static int open_channel(const char *path, struct sockaddr_un *ret_address)
{
    if (strlen(path) >= sizeof(ret_address->sun_path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    *ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(ret_address->sun_path, path, strlen(path) + 1);
    return socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
}

static bool limit_wait(int channel)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};

    return setsockopt(channel, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) == 0;
}

static int borrow(int channel, int family)
{
    struct loan loan;
    int fd = -1;

    loan_init(&loan);
    if (!limit_wait(channel) || send(channel, &family, sizeof(family), MSG_NOSIGNAL) < 0 ||
        recvmsg(channel, &loan.message, MSG_CMSG_CLOEXEC) < 0)
        return -1;
    struct cmsghdr *header = CMSG_FIRSTHDR(&loan.message);
    if (header != nullptr && header->cmsg_type == SCM_RIGHTS)
        memcpy(&fd, CMSG_DATA(header), sizeof(fd));
    else
        errno = loan.error_number != 0 ? loan.error_number : ECONNRESET;
    return fd;
}

bool socket_loan_is_wanted(void)
{
    return getenv(SOCKET_LOAN_VARIABLE) != nullptr;
}

int socket_loan_take(int family)
{
    const char *path = getenv(SOCKET_LOAN_VARIABLE);
    struct sockaddr_un address;

    if (path == nullptr)
        return socket(family, TCP_TYPE, 0);
    int channel = open_channel(path, &address), fd = -1;
    if (channel < 0)
        return -1;
    if (connect(channel, (const struct sockaddr *)&address, sizeof(address)) == 0)
        fd = borrow(channel, family);
    int why = errno;
    (void)close(channel);
    errno = why;
    return fd;
}

static void lend(int channel)
{
    struct loan loan;
    int family = 0;

    if (!limit_wait(channel) || recv(channel, &family, sizeof(family), 0) != sizeof(family))
        return;
    loan_init(&loan);
    int fd = socket(family == AF_INET6 ? AF_INET6 : AF_INET, TCP_TYPE, 0);
    if (fd < 0) {
        loan.error_number = errno;
        (void)send(channel, &loan.error_number, sizeof(loan.error_number), MSG_NOSIGNAL);
        return;
    }
    struct cmsghdr *header = CMSG_FIRSTHDR(&loan.message);
    header->cmsg_len = CMSG_LEN(sizeof(fd));
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    memcpy(CMSG_DATA(header), &fd, sizeof(fd));
    (void)sendmsg(channel, &loan.message, MSG_NOSIGNAL);
    (void)close(fd);
}

int socket_loan_serve(const char *path)
{
    struct sockaddr_un address;
    int listener = open_channel(path, &address);

    if (listener < 0)
        return errno;
    bool is_serving = bind(listener, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
                      listen(listener, BACKLOG) == 0;
    while (is_serving) {
        int channel = descriptors_accept(listener, nullptr, nullptr, SOCK_CLOEXEC);
        is_serving = channel >= 0 || errno == EINTR || errno == ECONNABORTED ||
                     descriptors_have_run_out(errno);
        if (channel >= 0) {
            lend(channel);
            (void)close(channel);
        }
    }
    int why = errno;
    (void)close(listener);
    return why;
}
