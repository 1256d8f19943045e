/* settings_file: single lines change, and what people wrote around them stays. */
#include "services/cli/ops/host/settings_file.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "tests/support/unit.h"

static char path[] = "/tmp/settings-XXXXXX";
static struct command_error error;

static void begin(void)
{
    (void)snprintf(path, sizeof(path), "/tmp/settings-XXXXXX");
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(close(fd), 0);
}

static void end(void)
{
    (void)unlink(path);
}

static void hold(const char *text)
{
    ck_assert_int_eq(file_replace(path, span_of(text, strlen(text))), APM_OK);
}

static void expect(const char *text)
{
    struct buf there;

    ck_assert_int_eq(file_read(path, 4096, &there), APM_OK);
    ck_assert_str_eq(buf_str(&there), text);
    buf_release(&there);
}

static void edit(const struct settings_line *lines, size_t n)
{
    ck_assert_msg(settings_file_edit(path, lines, n, &error) == APM_OK, "%s", error.message);
}

START_TEST(a_line_changes_in_its_place)
{
    const struct settings_line lines[] = {{SETTING_node, "n2"}, {SETTING_listen, nullptr}};

    hold("# ours\nnode: n1     # its name\nlisten: 0.0.0.0\nrun_dir: /run/node\n");
    edit(lines, N_ELEMENTS(lines));
    expect("# ours\nnode: \"n2\"   # its name\nlisten: 0.0.0.0\nrun_dir: /run/node\n");
    edit(lines, N_ELEMENTS(lines));
    expect("# ours\nnode: \"n2\"   # its name\nlisten: 0.0.0.0\nrun_dir: /run/node\n");
}
END_TEST

START_TEST(a_missing_line_comes_last)
{
    const struct settings_line lines[] = {{SETTING_address, "fd00::1"}};

    hold("node: n1");
    edit(lines, 1);
    expect("node: n1\naddress: \"fd00::1\"\n");
}
END_TEST

START_TEST(a_missing_file_is_made)
{
    const struct settings_line lines[] = {{SETTING_node, "n1"}};

    (void)unlink(path);
    edit(lines, 1);
    expect("node: \"n1\"\n");
}
END_TEST

START_TEST(no_value_is_more_than_text)
{
    const struct settings_line lines[] = {{SETTING_database, "host=/x password='a\"b\\c # d'"}};

    hold("database: \"\"\n");
    edit(lines, 1);
    expect("database: \"host=/x password='a\\\"b\\\\c # d'\"\n");
    edit(lines, 1);
    expect("database: \"host=/x password='a\\\"b\\\\c # d'\"\n");
}
END_TEST

START_TEST(the_mode_stays)
{
    const struct settings_line lines[] = {{SETTING_node, "n1"}};
    struct stat status;

    ck_assert_int_eq(chmod(path, 0640), 0);
    edit(lines, 1);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_int_eq(status.st_mode & 0777, 0640);
}
END_TEST

UNIT_MAIN("settings_file", begin, end, {
    tcase_add_test(tc, a_line_changes_in_its_place);
    tcase_add_test(tc, a_missing_line_comes_last);
    tcase_add_test(tc, a_missing_file_is_made);
    tcase_add_test(tc, no_value_is_more_than_text);
    tcase_add_test(tc, the_mode_stays);
})
