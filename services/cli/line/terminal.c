#include "services/cli/line/terminal.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* What the next bytes are, and how many of them. */
struct piece {
    enum { PIECE_FINE, PIECE_BAD, PIECE_UNFINISHED } verdict;
    size_t size;
};

static const struct piece unfinished = {PIECE_UNFINISHED, 0};

/* "\033[0m", "\033[2m", "\033[31m": a colour and nothing else. */
static struct piece judge_escape(struct span text)
{
    static const struct piece bad = {PIECE_BAD, 1};
    size_t at = 2;
    if (text.size == 1)
        return unfinished;
    if (text.data[1] != '[')
        return bad;
    while (at < text.size && at < 4 && text.data[at] >= '0' && text.data[at] <= '9')
        at++;
    if (at == text.size)
        return unfinished;
    /* 0 to 2 are normal, bold and faint; 8 would hide what follows. */
    bool is_colour =
        (at == 3 && text.data[2] <= '2') || (at == 4 && text.data[2] == '3' && text.data[3] <= '7');
    return is_colour && text.data[at] == 'm' ? (struct piece){PIECE_FINE, at + 1} : bad;
}

/* U+0080 to U+009F are control characters, too. U+202A to U+202E and U+2066 to U+2069 turn the
 * direction of writing around, so that a name reads as another one. */
static struct piece judge_wide(struct span text)
{
    if (text.size == 1)
        return unfinished;
    uint8_t second = text.data[1];
    if (text.data[0] == 0xc2)
        return (struct piece){second < 0xa0 ? PIECE_BAD : PIECE_FINE, 2};
    if (second != 0x80 && second != 0x81)
        return (struct piece){PIECE_FINE, 1};
    if (text.size == 2)
        return unfinished;
    uint8_t third = text.data[2];
    bool turns = second == 0x80 ? third >= 0xaa && third <= 0xae : third >= 0xa6 && third <= 0xa9;
    return (struct piece){turns ? PIECE_BAD : PIECE_FINE, 3};
}

static struct piece judge(struct span text)
{
    uint8_t first = text.data[0];
    if (first == 0x1b)
        return judge_escape(text);
    if (first == 0xc2 || first == 0xe2)
        return judge_wide(text);
    bool is_bad = (first < ' ' && first != '\n' && first != '\t') || first == 0x7f;
    return (struct piece){is_bad ? PIECE_BAD : PIECE_FINE, 1};
}

size_t terminal_clean(struct span text, struct buf *ret_text)
{
    size_t at = 0;
    while (at < text.size) {
        struct span left = span_of(text.data + at, text.size - at);
        struct piece piece = judge(left);
        if (piece.verdict == PIECE_UNFINISHED)
            break;
        if (piece.verdict == PIECE_FINE)
            (void)buf_append(ret_text, left.data, piece.size);
        else
            (void)buf_char(ret_text, '?');
        at += piece.size;
    }
    return at;
}

/* ---- the two streams ---- */

/* A write may end in the middle of a character: the rest is printed with what follows. */
struct guard {
    int fd;
    struct buf rest;
};

static ssize_t write_guarded(void *cookie, const char *bytes, size_t size)
{
    struct guard *guard = cookie;
    struct buf clean;
    (void)buf_append(&guard->rest, bytes, size);
    buf_init(&clean, guard->rest.size + 1);
    buf_consume(&guard->rest, terminal_clean(buf_span(&guard->rest), &clean));
    bool is_written = file_write_all(guard->fd, buf_span(&clean)) == 0;
    buf_release(&clean);
    return is_written ? (ssize_t)size : 0;
}

/* The guard lives as long as the stream: until the process ends. */
static FILE *guard_stream(FILE *stream, int fd)
{
    if (isatty(fd) != 1)
        return stream;
    struct guard *guard = mem_new(1, sizeof(*guard));
    guard->fd = fd;
    buf_init(&guard->rest, SIZE_MAX / 8);
    FILE *guarded = fopencookie(guard, "w", (cookie_io_functions_t){.write = write_guarded});
    MUST(guarded != nullptr);
    (void)setvbuf(guarded, nullptr, fd == STDERR_FILENO ? _IONBF : _IOLBF, BUFSIZ);
    return guarded;
}

void terminal_guard(void)
{
    stdout = guard_stream(stdout, STDOUT_FILENO);
    stderr = guard_stream(stderr, STDERR_FILENO);
}

bool terminal_end(int *ret_errno)
{
    errno = 0;
    bool is_whole = ferror(stdout) == 0 && fflush(stdout) == 0;
    /* Some file systems report a full disk only here. Without any output, a stdout that was closed
     * from the start is no fault. */
    if (is_whole && close(STDOUT_FILENO) != 0 && errno != EBADF)
        is_whole = false;
    *ret_errno = errno;
    return is_whole;
}

void terminal_clear(void)
{
    static const char home_and_erase[] = "\033[H\033[2J";
    (void)fflush(stdout);
    (void)file_write_all(STDOUT_FILENO, span_of(home_and_erase, sizeof(home_and_erase) - 1));
}

void terminal_begin_line(void)
{
    static const char return_and_erase[] = "\r\033[K";
    (void)fflush(stderr);
    (void)file_write_all(STDERR_FILENO, span_of(return_and_erase, sizeof(return_and_erase) - 1));
}
