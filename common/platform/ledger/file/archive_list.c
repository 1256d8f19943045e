#include "common/platform/ledger/file/archive_list.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/explain.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/ids.h"

#define PREFIX "blocks-"
/* With zeros in front, so that `ls` sorts them. */
#define NAME_FORMAT PREFIX "%012llu-%012llu.apm2"

struct archive_path archive_path_of(const char *folder, const struct archive_file *file)
{
    struct archive_path path;

    (void)snprintf(path.text, sizeof(path.text), "%s/" NAME_FORMAT, folder,
                   (unsigned long long)file->first, (unsigned long long)file->last);
    return path;
}

static bool parse_name(const char *name, struct archive_file *ret_file)
{
    char *end = nullptr, again[NAME_MAX + 1];

    if (strncmp(name, PREFIX, strlen(PREFIX)) != 0)
        return false;
    const unsigned long long first = strtoull(name + strlen(PREFIX), &end, 10);
    const unsigned long long last = *end == '-' ? strtoull(end + 1, nullptr, 10) : 0;
    (void)snprintf(again, sizeof(again), NAME_FORMAT, first, last);
    *ret_file = (struct archive_file){first, last};
    return first > 0 && first <= last && last < INT64_MAX && strcmp(again, name) == 0;
}

static int compare(const void *left, const void *right)
{
    const struct archive_file *a = left, *b = right;

    return a->first != b->first ? u64_cmp(a->first, b->first) : u64_cmp(a->last, b->last);
}

/* Returns an errno. */
static int read_names(DIR *dir, struct archive_list *list)
{
    for (size_t capacity = 0;;) {
        struct archive_file file;
        errno = 0;
        const struct dirent *entry = readdir(dir);
        if (entry == nullptr)
            return errno;
        if (!parse_name(entry->d_name, &file))
            continue;
        if (list->n == capacity) {
            capacity = 2 * capacity + 64;
            list->files = mem_resize(list->files, capacity * sizeof(file));
        }
        list->files[list->n++] = file;
    }
}

enum apm_err archive_list_read(const char *folder, struct archive_list *ret_list,
                               struct ledger_error *ret_error)
{
    struct archive_list list = {0};
    DIR *dir = opendir(folder);
    int error_number = dir != nullptr ? read_names(dir, &list) : errno;

    if (dir != nullptr)
        (void)closedir(dir);
    if (error_number != 0) {
        archive_list_release(&list);
        (void)ledger_fail(ret_error, err_of_errno(error_number),
                          "the archive %s cannot be read: %s", folder, strerror(error_number));
        ret_error->cause = LEDGER_CAUSE_ARCHIVE_FOLDER;
        return ret_error->err;
    }
    if (list.n > 0)
        qsort(list.files, list.n, sizeof(list.files[0]), compare);
    *ret_list = list;
    return APM_OK;
}

void archive_list_release(struct archive_list *list)
{
    free(list->files);
    *list = (struct archive_list){0};
}

uint64_t archive_list_reach(const struct archive_list *list)
{
    uint64_t reach = 0;

    for (size_t i = 0; i < list->n && list->files[i].first <= reach + 1; i++)
        if (list->files[i].last > reach)
            reach = list->files[i].last;
    return reach;
}

struct archive_file archive_list_hole(const struct archive_list *list, uint64_t last)
{
    struct archive_file hole = {0, 0};
    uint64_t reach = 0;

    for (size_t i = 0; i < list->n && list->files[i].first <= last; i++) {
        if (list->files[i].first > reach + 1)
            hole = (struct archive_file){reach + 1, list->files[i].first - 1};
        if (list->files[i].last > reach)
            reach = list->files[i].last;
    }
    return reach < last ? (struct archive_file){reach + 1, last} : hole;
}

const struct archive_file *archive_list_find(const struct archive_list *list, uint64_t height)
{
    for (size_t i = 0; i < list->n; i++)
        if (list->files[i].first <= height && height <= list->files[i].last)
            return &list->files[i];
    return nullptr;
}
