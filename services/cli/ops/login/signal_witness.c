#include "services/cli/ops/login/signal_witness.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* `pkill apm2` must not reach it, because that does not reach the command. */
#define WITNESS_NAME "login-witness"
/* For a sender that signals one process after the other, as systemd does. */
constexpr int HEARING_NS = 100000000;
constexpr int ANSWER_MS = 2000;

static void take_name(const char *last_argument)
{
    char *line = program_invocation_name;
    const size_t size = (size_t)(last_argument + strlen(last_argument) - line);

    memset(line, 0, size);
    (void)snprintf(line, size, WITNESS_NAME);
    (void)prctl(PR_SET_NAME, WITNESS_NAME);
}

static void answer_questions(int fd)
{
    for (int number; recv(fd, &number, sizeof(number), 0) == sizeof(number);) {
        sigset_t asked;
        (void)sigemptyset(&asked);
        (void)sigaddset(&asked, number);
        const int heard = sigtimedwait(&asked, nullptr, &(struct timespec){.tv_nsec = HEARING_NS});
        (void)send(fd, &heard, sizeof(heard), MSG_NOSIGNAL);
    }
}

int signal_witness_start(char *last_argument)
{
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return -1;
    const pid_t pid = fork();
    if (pid == 0) {
        take_name(last_argument);
        (void)dup2(ends[1], STDIN_FILENO);
        closefrom(STDIN_FILENO + 1);
        answer_questions(STDIN_FILENO);
        _exit(0);
    }
    (void)close(ends[1]);
    if (pid < 0)
        (void)close(ends[0]);
    return pid < 0 ? -1 : ends[0];
}

bool signal_witness_has_heard(int witness, int number)
{
    int heard = 0;

    while (recv(witness, &heard, sizeof(heard), MSG_DONTWAIT) > 0) /* answers that came too late */
        continue;
    return send(witness, &number, sizeof(number), MSG_NOSIGNAL) == sizeof(number) &&
           poll(&(struct pollfd){witness, POLLIN, 0}, 1, ANSWER_MS) == 1 &&
           recv(witness, &heard, sizeof(heard), 0) == sizeof(heard) && heard == number;
}
