/*
 * process_tree - finds the descendants of a process in /proc, whatever their groups and sessions.
 *
 * A list is a snapshot: processes that are created or reparented meanwhile may be missing. Without
 * a /proc of this pid namespace, every list is empty.
 */
#ifndef APM2_CLI_PROCESS_TREE_H
#define APM2_CLI_PROCESS_TREE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* All zero is the empty list. */
struct pid_list {
    pid_t *pids;
    size_t n, capacity;
};

void pid_list_add(struct pid_list *list, pid_t pid);
void pid_list_remove(struct pid_list *list, pid_t pid);
void pid_list_release(struct pid_list *list);

/* Appends the children of all its threads, including those that wait to be reaped. */
void process_tree_add_children(pid_t parent, struct pid_list *list);

/* This process, its parent and so on, within its session. Each gets a number that no later process
 * with its pid has. Returns how many. */
size_t process_tree_ancestors(uint64_t *ret_marks, size_t capacity);

bool process_tree_is_stopped(pid_t pid);

#endif
