#include <signal.h>
#include <sodium.h>
#include <sys/stat.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/disk.h"

#define PAGE_BYTES ((size_t)4096)
#define SECTOR_BYTES ((size_t)512)

/* What a write has replaced. The newest comes first, as in the list of old names. */
struct old_page {
    struct old_page *next;
    size_t number;
    uint8_t bytes[PAGE_BYTES];
};

struct old_name {
    struct old_name *next;
    struct disk_name *names[2];
    struct inode *inodes[2];
};

/* ---- names ---- */

static struct disk_name *find_name(const struct disk *disk, const char *path)
{
    size_t size = strlen(path);

    size -= size > 1 && path[size - 1] == '/';
    for (struct disk_name *name = disk->names; name != nullptr; name = name->next)
        if (strncmp(name->path, path, size) == 0 && name->path[size] == 0)
            return name;
    return nullptr;
}

static struct disk_name *name_of(struct disk *disk, const char *path)
{
    struct disk_name *name = find_name(disk, path);

    if (name != nullptr)
        return name;
    name = mem_new(1, sizeof(*name));
    *name = (struct disk_name){disk->names, mem_strdup(path), nullptr};
    disk->names = name;
    return name;
}

static struct inode *new_inode(struct disk *disk, mode_t mode)
{
    struct inode *inode = mem_new(1, sizeof(*inode));

    *inode =
        (struct inode){.disk = disk, .older = disk->inodes, .mode = mode, .changed_us = true_us};
    inode->number = disk->inodes != nullptr ? disk->inodes->number + 1 : 1;
    disk->inodes = inode;
    return inode;
}

struct disk *disk_new(void)
{
    struct disk *disk = mem_new(1, sizeof(*disk));

    name_of(disk, "/")->inode = new_inode(disk, S_IFDIR | 0700);
    return disk;
}

struct inode *disk_find(const struct disk *disk, const char *path)
{
    const struct disk_name *name = find_name(disk, path);

    return name != nullptr ? name->inode : nullptr;
}

struct inode *disk_create(struct disk *disk, const char *path, mode_t mode)
{
    struct inode *inode = new_inode(disk, mode);

    disk_rename(inode, nullptr, path);
    return inode;
}

void disk_rename(struct inode *inode, const char *from, const char *to)
{
    struct disk *disk = inode->disk;
    const char *const paths[] = {from, to};

    disk_before_write(disk);
    struct old_name *old = mem_new(1, sizeof(*old));
    for (size_t i = 0; i < N_ELEMENTS(paths); i++) {
        if (paths[i] == nullptr)
            continue;
        old->names[i] = name_of(disk, paths[i]);
        old->inodes[i] = old->names[i]->inode;
        old->names[i]->inode = i == 0 ? nullptr : inode;
    }
    old->next = disk->old_names;
    disk->old_names = old;
}

/* Takes the newest changes back, and makes the others durable. */
static void settle_names(struct disk *disk, uint32_t n_lost)
{
    for (uint32_t n = 0; disk->old_names != nullptr; n++) {
        struct old_name *old = disk->old_names;
        for (size_t i = 0; i < N_ELEMENTS(old->names) && n < n_lost; i++)
            if (old->names[i] != nullptr)
                old->names[i]->inode = old->inodes[i];
        disk->old_names = old->next;
        free(old);
    }
}

/* ---- contents ---- */

size_t inode_read(const struct inode *inode, size_t at, void *ret_bytes, size_t size)
{
    size = at < inode->size ? least(size, inode->size - at) : 0;
    for (size_t done = 0, n; done < size; done += n, at += n) {
        const uint8_t *page = inode->pages[at / PAGE_BYTES];
        uint8_t *out = (uint8_t *)ret_bytes + done;
        n = least(size - done, PAGE_BYTES - at % PAGE_BYTES);
        if (page != nullptr)
            memcpy(out, page + at % PAGE_BYTES, n);
        else if (!sodium_is_zero(out, n)) /* untouched memory costs less */
            memset(out, 0, n);
    }
    return size;
}

static uint8_t *page_to_change(struct inode *inode, size_t number)
{
    struct old_page *old = mem_resize(nullptr, sizeof(*old));

    if (inode->pages[number] == nullptr)
        inode->pages[number] = mem_new(1, PAGE_BYTES);
    old->next = inode->old_pages;
    old->number = number;
    memcpy(old->bytes, inode->pages[number], PAGE_BYTES);
    inode->old_pages = old;
    return inode->pages[number];
}

void inode_truncate(struct inode *inode, size_t size)
{
    const size_t n_pages = size / PAGE_BYTES + 1;

    if (n_pages > inode->n_pages)
        inode->pages =
            (uint8_t **)mem_resize((void *)inode->pages, n_pages * sizeof(*inode->pages));
    while (inode->n_pages < n_pages)
        inode->pages[inode->n_pages++] = nullptr;
    for (size_t at = size, n; at < inode->size; at += n) {
        n = PAGE_BYTES - at % PAGE_BYTES;
        if (inode->pages[at / PAGE_BYTES] != nullptr)
            memset(page_to_change(inode, at / PAGE_BYTES) + at % PAGE_BYTES, 0, n);
    }
    inode->size = size;
    inode->changed_us = true_us;
}

static void put_bytes(struct inode *inode, size_t at, struct span bytes)
{
    inode_truncate(inode, most(inode->size, at + bytes.size));
    for (size_t done = 0, n; done < bytes.size; done += n, at += n) {
        n = least(bytes.size - done, PAGE_BYTES - at % PAGE_BYTES);
        if (inode->pages[at / PAGE_BYTES] != nullptr || !sodium_is_zero(bytes.data + done, n))
            memcpy(page_to_change(inode, at / PAGE_BYTES) + at % PAGE_BYTES, bytes.data + done, n);
    }
}

/* Faults hit only the host's own processes, not an operator who visits. */
static bool is_own(const struct disk *disk)
{
    return this_host()->disk == disk;
}

bool inode_write(struct inode *inode, size_t at, struct span bytes)
{
    disk_before_write(inode->disk);
    if (at + bytes.size > inode->size && true_us < inode->disk->full_until_us &&
        is_own(inode->disk))
        return false;
    put_bytes(inode, at, bytes);
    return true;
}

static void settle_pages(struct inode *inode, uint32_t lost_one_in)
{
    while (inode->old_pages != nullptr) {
        struct old_page *old = inode->old_pages;
        for (size_t at = 0; at < PAGE_BYTES; at += SECTOR_BYTES)
            if (one_in_with(timing(), lost_one_in))
                memcpy(inode->pages[old->number] + at, old->bytes + at, SECTOR_BYTES);
        inode->old_pages = old->next;
        free(old);
    }
    inode->synced_size = inode->size;
}

void inode_sync(struct inode *inode)
{
    disk_await_sync(inode->disk);
    settle_pages(inode, 0);
    if (S_ISDIR(inode->mode))
        settle_names(inode->disk, 0);
    disk_before_write(inode->disk);
}

/* ---- faults ---- */

void disk_before_write(struct disk *disk)
{
    struct process *writer = this_job->process;

    if (!is_own(disk) || disk->writes_until_crash == 0 || --disk->writes_until_crash > 0)
        return;
    trace("%s at a write", disk->crash_cuts_power ? "the power fails" : "a process is killed");
    if (disk->crash_cuts_power)
        host_cut_power(writer->host);
    else
        process_end(writer->parent != nullptr ? writer->parent : writer, SIGKILL);
    job_stop_if_over();
}

void disk_await_sync(struct disk *disk)
{
    const uint32_t longest_us = true_us < disk->slow_until_us ? disk->slow_sync_us : disk->sync_us;
    struct rng rng = chance_now("disk", this_host()->index);

    if (is_own(disk) && longest_us > 0)
        job_sleep(draw_with(&rng, longest_us / 4, longest_us));
    disk_before_write(disk);
}

void disk_put(struct disk *disk, const char *path, const char *text)
{
    struct inode *inode = new_inode(disk, S_IFREG | 0600);

    put_bytes(inode, 0, span_of(text, strlen(text)));
    settle_pages(inode, 0);
    name_of(disk, path)->inode = inode;
}

void disk_remove_all(struct disk *disk, const char *prefix)
{
    settle_names(disk, 0);
    for (struct disk_name *name = disk->names; name != nullptr; name = name->next)
        if (strncmp(name->path, prefix, strlen(prefix)) == 0)
            name->inode = nullptr;
}

void disk_sync_all(struct disk *disk)
{
    settle_names(disk, 0);
    for (struct inode *inode = disk->inodes; inode != nullptr; inode = inode->older)
        settle_pages(inode, 0);
}

void disk_cut_power(struct disk *disk)
{
    settle_names(disk, draw_scale_with(timing(), 1, 32) - 1);
    for (struct inode *inode = disk->inodes; inode != nullptr; inode = inode->older) {
        const size_t synced_size = inode->synced_size;
        settle_pages(inode, draw_with(timing(), 0, 2));
        if (inode->size != synced_size && one_in_with(timing(), 2))
            inode_truncate(inode, synced_size);
    }
    disk_sync_all(disk);
}
