#include "services/cli/ops/cluster/programs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/file.h"

static bool is_program(const char *path)
{
    return access(path, X_OK) == 0;
}

static bool in_dir(const char *dir, struct programs *programs)
{
    int n = snprintf(programs->initdb, CLUSTER_PATH_MAX, "%s/initdb", dir);
    int m = snprintf(programs->postgres, CLUSTER_PATH_MAX, "%s/postgres", dir);
    return n < (int)CLUSTER_PATH_MAX && m < (int)CLUSTER_PATH_MAX && is_program(programs->initdb) &&
           is_program(programs->postgres);
}

static bool in_debian_dir(unsigned long version, struct programs *programs)
{
    char dir[64];

    (void)snprintf(dir, sizeof(dir), "/usr/lib/postgresql/%lu/bin", version);
    return in_dir(dir, programs);
}

static bool in_debian_dirs(struct programs *programs)
{
    for (unsigned long version = 30; version >= POSTGRES_VERSION_MIN; version--)
        if (in_debian_dir(version, programs))
            return true;
    return false;
}

/* The major version of PostgreSQL that made the cluster's databases, or 0 if none tells it. */
static unsigned long stored_version(const struct cluster *cluster)
{
    unsigned long version = 0;

    for (uint32_t i = 0; cluster != nullptr && i < cluster->n && version == 0; i++) {
        char path[CLUSTER_PATH_MAX + sizeof("/pg/PG_VERSION")];
        struct buf text;
        (void)snprintf(path, sizeof(path), "%s/pg/PG_VERSION", cluster->nodes[i].dir);
        if (file_read(path, 16, &text) != APM_OK)
            continue;
        version = strtoul(buf_str(&text), nullptr, 10);
        buf_release(&text);
    }
    return version;
}

static bool in_path(struct programs *programs)
{
    const char *path = getenv("PATH");
    while (path != nullptr && *path != 0) {
        char dir[CLUSTER_PATH_MAX];
        size_t n = strcspn(path, ":");
        (void)snprintf(dir, sizeof(dir), "%.*s", (int)n, path);
        if (n > 0 && in_dir(dir, programs))
            return true;
        path += n;
        path += *path == ':';
    }
    return false;
}

static enum apm_err lacks_version(unsigned long version, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_CONFIG,
                       "this cluster's databases need PostgreSQL %lu, and /usr/lib/postgresql has "
                       "only other versions; nothing was changed",
                       version);
    command_hint(error, "install that version or set APM2_POSTGRES_BIN to its programs; "
                        "`apm2 dev up --fresh` deletes the cluster instead");
    return APM_ERR_CONFIG;
}

static enum apm_err find_postgres(unsigned long version, struct programs *programs,
                                  struct command_error *error)
{
    const char *given = getenv("APM2_POSTGRES_BIN");
    if (given != nullptr && given[0] != 0) {
        if (in_dir(given, programs))
            return APM_OK;
        return command_fail(error, APM_ERR_CONFIG,
                            "APM2_POSTGRES_BIN=%s holds no initdb and postgres", given);
    }
    if (version != 0 && in_debian_dir(version, programs))
        return APM_OK;
    if (in_debian_dirs(programs))
        return version == 0 ? APM_OK : lacks_version(version, error);
    if (in_path(programs))
        return APM_OK;
    (void)command_fail(error, APM_ERR_CONFIG,
                       "PostgreSQL %d or newer is not installed (no initdb found)",
                       POSTGRES_VERSION_MIN);
    command_hint(error, "apt-get install postgresql, or set APM2_POSTGRES_BIN");
    return APM_ERR_CONFIG;
}

static enum apm_err not_found(const char *program, struct command_error *error)
{
    (void)command_fail(error, APM_ERR_CONFIG, "%s is missing from this program's directory",
                       program);
    command_hint(error, PROGRAMS_INSTALL_HINT);
    return APM_ERR_CONFIG;
}

enum apm_err programs_find(const struct cluster *existing, struct programs *ret_programs,
                           struct command_error *ret_error)
{
    if (!program_find("apm2d", "apm2d", ret_programs->apm2d))
        return not_found("apm2d", ret_error);
    for (enum node_service i = 0; i < NODE_SERVICE_END; i++) {
        char program[64], path[PROGRAM_PATH_MAX];
        (void)snprintf(program, sizeof(program), "apm2-%s", node_service_name(i));
        if (!program_find(node_service_name(i), program, path))
            return not_found(program, ret_error);
    }
    return find_postgres(stored_version(existing), ret_programs, ret_error);
}

bool programs_are_installed(void)
{
    char path[PROGRAM_PATH_MAX];

    return program_find("apm2d", "apm2d", path);
}

enum apm_err programs_check_path(const char *path, struct command_error *ret_error)
{
    if (access(path, F_OK) == 0 || errno != ENOENT || programs_are_installed())
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_CONFIG,
                       "this needs a server, but this host has only the apm2 command, and no %s",
                       path);
    command_hint(ret_error, PROGRAMS_INSTALL_HINT);
    return APM_ERR_CONFIG;
}
