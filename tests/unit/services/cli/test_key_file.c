/* At a terminal, the command asks for the passphrase of an encrypted key, and shows nothing of it.
 */
#include "tests/support/unit.h"

#include <pty.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "services/cli/line/say.h"
#include "services/cli/ops/keys/key_file.h"

static char directory[64];
static char path[96];
static struct sign_pair pair;

static void fixture(void)
{
    static const struct passphrase right = {"two words"};
    struct error_detail detail;
    snprintf(directory, sizeof(directory), "/tmp/apm2-ask-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/k.pem", directory);
    sign_pair_new(&pair);
    ck_assert_int_eq(keyfile_write_sign(path, &pair, &right, &detail), APM_OK);
    unsetenv("APM2_PASSPHRASE_FILE");
    unsetenv("CREDENTIALS_DIRECTORY");
}

static void cleanup(void)
{
    unlink(path);
    rmdir(directory);
}

/* The exit code of whoever sits at the other end: 0 if the key was read. */
[[noreturn]] static void read_key(void)
{
    struct error_detail detail = {""};
    struct sign_pair read;
    say_listen(&(struct invocation){0});
    enum apm_err err = key_file_read(path, &read, &detail);
    printf("%s\n", detail.text);
    fflush(stdout);
    _exit(err == APM_OK && memcmp(&read, &pair, sizeof(read)) == 0 ? 0 : 1);
}

/* Collects what the terminal shows until it shows `until`, or closes. */
static void watch(int terminal, const char *until, char shown[1024])
{
    size_t size = strlen(shown);
    while (size < 1023 && strstr(shown, until) == nullptr) {
        ssize_t n = read(terminal, shown + size, 1023 - size);
        if (n <= 0)
            return;
        size += (size_t)n;
        shown[size] = 0;
    }
}

/* libcrypto shows the question first, and turns the echo off a moment later. */
static void await_silence(int terminal)
{
    struct termios modes;
    do {
        ck_assert_int_eq(tcgetattr(terminal, &modes), 0);
    } while ((modes.c_lflag & ECHO) != 0 && usleep(1000) == 0);
}

static const struct {
    const char *typed;
    int exit_code;
} rows[] = {{"two words\n", 0}, {"two word\n", 1}, {"\n", 1}};

START_TEST(it_is_asked_for)
{
    char shown[1024] = "";
    int terminal, status;
    pid_t pid = forkpty(&terminal, nullptr, nullptr, nullptr);
    if (pid == 0)
        read_key();
    ck_assert_int_gt(pid, 0);
    watch(terminal, "k.pem: ", shown);
    ck_assert_msg(strstr(shown, "Passphrase of ") != nullptr, "%s", shown);
    await_silence(terminal);
    ck_assert_int_eq(write(terminal, rows[_i].typed, strlen(rows[_i].typed)),
                     (ssize_t)strlen(rows[_i].typed));
    watch(terminal, "never shown", shown);
    ck_assert_msg(strstr(shown, "two") == nullptr, "%s", shown);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(WEXITSTATUS(status), rows[_i].exit_code);
    close(terminal);
}
END_TEST

UNIT_MAIN("key_file", fixture, cleanup,
          { tcase_add_loop_test(tc, it_is_asked_for, 0, (int)N_ELEMENTS(rows)); })
