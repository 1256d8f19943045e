/*
 * note_connects - for programs started with LD_PRELOAD=libnote_connects.so and NOTE_CONNECTS=FILE.
 *
 * It appends one line to FILE for each TCP connection that the program begins.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

int note_connect(int fd, const struct sockaddr *address, socklen_t size) __asm__("connect")
    __attribute__((visibility("default")));

int note_connect(int fd, const struct sockaddr *address, socklen_t size)
{
    const char *path = getenv("NOTE_CONNECTS");

    if (path != nullptr && address->sa_family == AF_INET) {
        const int file = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
        (void)!write(file, "\n", 1);
        (void)close(file);
    }
    return (int)syscall(SYS_connect, fd, address, size);
}
