#include "services/cli/ops/lease/fence_host.h"

#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/platform/os/file.h"

constexpr size_t MACHINE_ID_DIGITS = 32;

/* Their servers take the lock from a host that is silent for a while, and the host's programs go on
 * writing when it wakes. */
static const char *network_of(int fd)
{
    static const struct {
        uint32_t type;
        const char *name;
    } shared[] = {
        {NFS_SUPER_MAGIC, "NFS"},  {SMB_SUPER_MAGIC, "SMB"},     {SMB2_SUPER_MAGIC, "SMB"},
        {CIFS_SUPER_MAGIC, "SMB"}, {CEPH_SUPER_MAGIC, "CephFS"}, {AFS_FS_MAGIC, "AFS"},
        {AFS_SUPER_MAGIC, "AFS"},  {V9FS_MAGIC, "9P"},           {FUSE_SUPER_MAGIC, "FUSE"},
    };
    struct statfs status;

    if (fstatfs(fd, &status) != 0)
        return "";
    for (size_t i = 0; i < N_ELEMENTS(shared); i++)
        if ((uint32_t)status.f_type == shared[i].type)
            return shared[i].name;
    return "";
}

static void read_line(const char *path, char ret_line[FENCE_HOST_TEXT_BYTES])
{
    struct buf content;

    ret_line[0] = 0;
    if (file_read(path, FENCE_HOST_TEXT_BYTES, &content) != APM_OK)
        return;
    const char *text = buf_str(&content);
    (void)snprintf(ret_line, FENCE_HOST_TEXT_BYTES, "%.*s", (int)strcspn(text, "\n"), text);
    buf_release(&content);
}

/* Neither part is enough: a pod takes its name to another host, and a clone has its original's id.
 */
static void name_host(char ret_name[FENCE_HOST_TEXT_BYTES])
{
    const char *given = getenv("APM2_FENCE_HOST");
    char machine[FENCE_HOST_TEXT_BYTES], host[65] = "";

    read_line("/etc/machine-id", machine);
    if (given != nullptr && given[0] != 0)
        (void)snprintf(ret_name, FENCE_HOST_TEXT_BYTES, "%s", given);
    else if (strlen(machine) == MACHINE_ID_DIGITS && gethostname(host, sizeof(host) - 1) == 0)
        (void)snprintf(ret_name, FENCE_HOST_TEXT_BYTES, "%s (machine %.32s)", host, machine);
}

struct fence_host fence_host_of(int fd)
{
    struct fence_host host = {.name = ""};

    read_line("/proc/sys/kernel/random/boot_id", host.boot);
    name_host(host.name);
    (void)snprintf(host.network, sizeof(host.network), "%s", network_of(fd));
    return host;
}

static bool are_known_alike(const char *a, const char *b)
{
    return a[0] != 0 && strcmp(a, b) == 0;
}

bool fence_host_may_follow(const struct fence_host *host, const struct fence_host *earlier)
{
    const bool is_local = host->network[0] == 0 && earlier->network[0] == 0;
    const bool is_first = earlier->boot[0] == 0 && earlier->name[0] == 0;

    return is_local || is_first || are_known_alike(host->boot, earlier->boot) ||
           are_known_alike(host->name, earlier->name);
}
