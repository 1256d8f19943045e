#include "common/platform/os/child_program.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int refuse(const char *name, int error, const char *why, struct error_detail *detail)
{
    (void)explain(detail, APM_ERR_FAILED, "cannot run %.120s: %s", name,
                  why != nullptr ? why : strerrordesc_np(error));
    return error == ENOENT ? 127 : 126;
}

/* Searches as execvp does. Returns 0, or the errno that execvp would meet. */
static int find(const char *name, char file[PATH_MAX])
{
    const char *path = getenv("PATH") != nullptr ? getenv("PATH") : "/bin:/usr/bin";
    int error = ENOENT;

    for (const char *dir = strchr(name, '/') != nullptr ? "" : path;;
         dir += strcspn(dir, ":") + 1) {
        const int size = (int)strcspn(dir, ":");
        if (snprintf(file, PATH_MAX, "%.*s%s%s", size, dir, size > 0 ? "/" : "", name) < PATH_MAX &&
            name[0] != 0) {
            if (access(file, X_OK) == 0)
                return 0;
            error = errno == EACCES && (size == 0 || access(file, F_OK) == 0) ? EACCES : error;
        }
        if (dir[size] == 0)
            return error;
    }
}

/* The CR becomes a part of the interpreter's name, also in "#!/usr/bin/env bash". The kernel or env
 * would then report a missing file. */
static bool names_interpreter_with_cr(const char *file)
{
    const int fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    char line[256] = "";

    if (fd < 0)
        return false;
    const bool is_script = read(fd, line, sizeof(line) - 1) > 2 && strncmp(line, "#!", 2) == 0;
    close(fd);
    const char *word = line + 2 + strspn(line + 2, " \t");
    const char *end = word + strcspn(word, " \t\r\n");
    if (end - word >= 4 && strncmp(end - 4, "/env", 4) == 0) {
        end += strspn(end, " \t");
        end += strcspn(end, " \t\r\n");
    }
    return is_script && *end == '\r';
}

int child_program_check(const char *name, struct error_detail *ret_detail)
{
    char file[PATH_MAX];
    const int error = find(name, file);

    if (error != 0)
        return refuse(name, error, nullptr, ret_detail);
    if (names_interpreter_with_cr(file))
        return refuse(name, ENOENT,
                      "the script has Windows line ends (CRLF); save it with LF, as dos2unix does",
                      ret_detail);
    return 0;
}

int child_program_exec(char *const *argv, struct error_detail *ret_detail)
{
    const int code = child_program_check(argv[0], ret_detail);

    if (code != 0)
        return code;
    (void)execvp(argv[0], argv);
    return refuse(argv[0], errno, errno == ENOENT ? "its interpreter does not exist" : nullptr,
                  ret_detail);
}
