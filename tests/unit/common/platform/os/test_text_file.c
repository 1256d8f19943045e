/* text_file: a file gives its text without the byte order mark, or an error that names the cause.
 */
#include "common/platform/os/text_file.h"

#include <sys/mman.h>
#include <unistd.h>

#include "tests/support/unit.h"

#define BYTES(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}
constexpr unsigned LIMIT = 32;

static struct error_detail detail;
static struct buf text;

static enum apm_err read_bytes(struct span bytes)
{
    char path[64];
    int fd = memfd_create("text", MFD_CLOEXEC);

    ck_assert_int_eq(write(fd, bytes.data, bytes.size), (ssize_t)bytes.size);
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    enum apm_err err = text_file_read(path, LIMIT, 0, &text, &detail);
    close(fd);
    return err;
}

static const struct {
    struct span bytes;
    const char *text;
} goods[] = {
    {BYTES(""), ""},
    {BYTES("x"), "x"},
    {BYTES("\xef\xbb\xbf"), ""},
    {BYTES("\xef\xbb\xbfx\r\ny"), "x\r\ny"},
    {BYTES("12345678901234567890123456789012"), "12345678901234567890123456789012"},
};

START_TEST(text_is_read)
{
    ck_assert_msg(read_bytes(goods[_i].bytes) == APM_OK, "%s", detail.text);
    ck_assert_str_eq(buf_str(&text), goods[_i].text);
    ck_assert_uint_eq(text.size, strlen(goods[_i].text));
    buf_release(&text);
}
END_TEST

static const struct {
    struct span bytes;
    enum apm_err err;
    const char *cause;
} bads[] = {
    {BYTES("x\ny\nz\xe9\n"), APM_ERR_BAD_INPUT, "line 3 is not UTF-8"},
    {BYTES("\xff\xfex\0y\0"), APM_ERR_BAD_INPUT, "save the file as UTF-8"},
    {BYTES("\0x\0y"), APM_ERR_BAD_INPUT, "save the file as UTF-8"},
    {BYTES("line\nx\0y\0"), APM_ERR_BAD_INPUT, "line 2 is not UTF-8"},
    {BYTES("123456789012345678901234567890123"), APM_ERR_TOO_LARGE, "32 bytes"},
};

START_TEST(other_content_is_named)
{
    ck_assert_int_eq(read_bytes(bads[_i].bytes), bads[_i].err);
    ck_assert_msg(strstr(detail.text, bads[_i].cause) != nullptr, "%s", detail.text);
}
END_TEST

/* The writer stays open, so a reader that waited for the end would hang. */
START_TEST(an_endless_input_is_refused_at_the_limit)
{
    int ends[2];
    char bytes[LIMIT + 1];

    memset(bytes, 'x', sizeof(bytes));
    ck_assert(pipe(ends) == 0 && dup2(ends[0], STDIN_FILENO) == STDIN_FILENO);
    ck_assert_int_eq(write(ends[1], bytes, sizeof(bytes)), sizeof(bytes));
    ck_assert_int_eq(text_file_read("-", LIMIT, TEXT_FILE_DASH, &text, &detail), APM_ERR_TOO_LARGE);
}
END_TEST

START_TEST(a_wrong_name_is_explained)
{
    ck_assert_int_eq(text_file_read("/", LIMIT, 0, &text, &detail), APM_ERR_IS_DIRECTORY);
    ck_assert_ptr_nonnull(strstr(detail.text, "is a directory"));
    ck_assert_int_eq(text_file_read("-----BEGIN X-----\nsecret", LIMIT, 0, &text, &detail),
                     APM_ERR_NOT_FOUND);
    ck_assert_ptr_null(strstr(detail.text, "secret"));
}
END_TEST

UNIT_MAIN("text_file", nullptr, nullptr, {
    tcase_add_loop_test(tc, text_is_read, 0, N_ELEMENTS(goods));
    tcase_add_loop_test(tc, other_content_is_named, 0, N_ELEMENTS(bads));
    tcase_add_test(tc, an_endless_input_is_refused_at_the_limit);
    tcase_add_test(tc, a_wrong_name_is_explained);
})
