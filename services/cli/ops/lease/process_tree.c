#include "services/cli/ops/lease/process_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/mem.h"

constexpr unsigned PATH_BYTES = 64;
constexpr unsigned PID_BITS = 22;
/* In /proc/PID/stat, from the state on. */
constexpr unsigned FIELDS_BEFORE_START = 19;

void pid_list_add(struct pid_list *list, pid_t pid)
{
    if (list->n == list->capacity) {
        list->capacity = 2 * list->capacity + 16;
        list->pids = mem_resize(list->pids, list->capacity * sizeof(*list->pids));
    }
    list->pids[list->n++] = pid;
}

void pid_list_remove(struct pid_list *list, pid_t pid)
{
    for (size_t i = list->n; i > 0; i--)
        if (list->pids[i - 1] == pid)
            list->pids[i - 1] = list->pids[--list->n];
}

void pid_list_release(struct pid_list *list)
{
    free(list->pids);
    *list = (struct pid_list){0};
}

static pid_t pid_of(const char *digits)
{
    return (pid_t)strtol(digits, nullptr, 10);
}

/* The /proc of another pid namespace has other numbers for the same processes. */
static bool is_proc_ours(void)
{
    char self[PATH_BYTES] = "";

    return readlink("/proc/self", self, sizeof(self) - 1) > 0 && pid_of(self) == getpid();
}

struct process_state {
    char letter; /* 0: there is no such process */
    pid_t parent;
    uint64_t start_ticks; /* since the boot */
};

static struct process_state state_of(pid_t pid)
{
    char path[PATH_BYTES], text[512] = "";

    (void)snprintf(path, sizeof(path), "/proc/%ld/stat", (long)pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd >= 0) {
        (void)!read(fd, text, sizeof(text) - 1);
        (void)close(fd);
    }
    /* "PID (NAME) STATE PARENT ...", and the name may contain anything. */
    const char *end = strrchr(text, ')');
    if (end == nullptr || strlen(end) < sizeof(") S 1"))
        return (struct process_state){0};
    const char *start = end + 1;
    for (unsigned i = 0; start != nullptr && i < FIELDS_BEFORE_START; i++)
        start = strchr(start + 1, ' ');
    return (struct process_state){end[2], pid_of(end + 3),
                                  start != nullptr ? strtoull(start, nullptr, 10) : 0};
}

size_t process_tree_ancestors(uint64_t *ret_marks, size_t capacity)
{
    pid_t pid = is_proc_ours() ? getpid() : 0;
    size_t n = 0;

    while (n < capacity && pid > 0 && getsid(pid) == getsid(0)) {
        const struct process_state state = state_of(pid);
        ret_marks[n++] = state.start_ticks << PID_BITS | (uint64_t)pid;
        pid = state.parent;
    }
    return n;
}

bool process_tree_is_stopped(pid_t pid)
{
    return state_of(pid).letter == 'T';
}

static void add_children_of_thread(pid_t parent, pid_t thread, struct pid_list *list)
{
    char path[PATH_BYTES], *word = nullptr;
    size_t capacity = 0;

    (void)snprintf(path, sizeof(path), "/proc/%ld/task/%ld/children", (long)parent, (long)thread);
    FILE *file = fopen(path, "re");
    if (file == nullptr)
        return;
    while (getdelim(&word, &capacity, ' ', file) > 0)
        if (pid_of(word) > 0)
            pid_list_add(list, pid_of(word));
    free(word);
    (void)fclose(file);
}

void process_tree_add_children(pid_t parent, struct pid_list *list)
{
    char threads[PATH_BYTES];
    /* A kernel without CONFIG_PROC_CHILDREN leaves only the slow way: to look at every process. */
    bool has_lists = access("/proc/thread-self/children", R_OK) == 0;

    (void)snprintf(threads, sizeof(threads), "/proc/%ld/task", (long)parent);
    DIR *dir = is_proc_ours() ? opendir(has_lists ? threads : "/proc") : nullptr;
    if (dir == nullptr)
        return;
    for (struct dirent *entry = readdir(dir); entry != nullptr; entry = readdir(dir)) {
        pid_t id = pid_of(entry->d_name);
        if (id > 0 && has_lists)
            add_children_of_thread(parent, id, list);
        else if (id > 0 && state_of(id).parent == parent)
            pid_list_add(list, id);
    }
    (void)closedir(dir);
}
