/* Hosts and their processes: fork, signals and exit. */
#include <errno.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "common/platform/os/mem.h"
#include "tests/whole/system/descriptor.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

static struct host hosts[HOSTS_MAX];
static uint32_t n_hosts;
static struct process *newest;

struct host *host_new(const char *name)
{
    MUST(n_hosts < HOSTS_MAX);
    struct host *host = &hosts[n_hosts];

    (void)snprintf(host->name, sizeof(host->name), "%s", name);
    host->index = n_hosts++;
    host->disk = disk_new();
    host_boot(host);
    return host;
}

struct host *host_named(const char *name)
{
    for (uint32_t i = 0; i < n_hosts; i++)
        if (strcmp(hosts[i].name, name) == 0)
            return &hosts[i];
    return nullptr;
}

void host_boot(struct host *host)
{
    struct rng rng = chance_named("boot %u of %s", host->n_boots++, host->name);
    const struct phrase id = phrase("%036u", draw_with(&rng, 0, INT32_MAX));

    host->is_off = false;
    host->uptime_offset_us = draw_scale_with(&rng, 5000, 100000000) * MS - true_us;
    disk_put(host->disk, "/proc/sys/kernel/random/boot_id", id.text);
}

void host_cut_power(struct host *host)
{
    host->is_off = true;
    host->frozen_until_us = 0;
    for (struct process *process = newest; process != nullptr; process = process->older)
        if (process->host == host)
            process_end(process, SIGKILL);
    disk_cut_power(host->disk);
}

struct process *process_new(struct host *host)
{
    struct process *process = mem_new(1, sizeof(*process));

    process->host = host;
    process->pid = newest != nullptr ? newest->pid + 1 : 100;
    process->older = newest;
    process->signals = descriptor_new(DESCRIPTOR_MESSAGES);
    newest = process;
    return process;
}

/* All children of the product ask to be killed with their parent. */
void process_end(struct process *process, int status)
{
    if (process->is_over)
        return;
    process->is_over = true;
    process->status = status;
    jobs_end(process);
    descriptors_close_from(process, 0);
    for (struct process *other = newest; other != process; other = other->older)
        if (other->parent == process)
            process_end(other, SIGKILL);
    if (process->parent != nullptr)
        process_signal(process->parent, SIGCHLD);
    jobs_wake(process);
}

void process_signal(struct process *process, int number)
{
    const struct signalfd_siginfo info = {.ssi_signo = (uint32_t)number};

    process->n_stop_signals += number == SIGTERM;
    if (number == SIGKILL)
        process_end(process, SIGKILL);
    else
        descriptor_post(process->signals, true_us, nullptr, span_of(&info, sizeof(info)));
}

static struct process *process_of(pid_t pid)
{
    struct process *process = newest;

    while (process->pid != pid)
        process = process->older;
    return process;
}

WRAP(pid_t, fork, void)
{
    if (this_job == nullptr)
        return real_fork();
    struct process *child = process_new(this_host());

    child->parent = this_job->process;
    child->snapshot = child->parent->snapshot;
    descriptors_inherit(child);
    return job_fork(child) ? 0 : child->pid;
}

WRAP(pid_t, waitpid, pid_t pid, int *ret_status, int options)
{
    if (this_job == nullptr)
        return real_waitpid(pid, ret_status, options);
    const struct process *child = process_of(pid);

    while (!child->is_over && (options & WNOHANG) == 0)
        job_wait(child, NEVER);
    if (child->is_over && ret_status != nullptr)
        *ret_status = child->status;
    return child->is_over ? pid : 0;
}

WRAP(void, _exit, int code)
{
    process_end(this_job->process, W_EXITCODE(code, 0));
    job_stop_if_over();
}

WRAP(pid_t, getpid, void)
{
    return this_job != nullptr ? this_job->process->pid : real_getpid();
}

WRAP(pid_t, getppid, void)
{
    return this_job->process->parent->pid;
}

WRAP(int, kill, pid_t pid, int number)
{
    process_signal(process_of(pid), number);
    return 0;
}

WRAP(int, raise, int number)
{
    process_signal(this_job->process, number);
    return 0;
}

WRAP(int, signalfd, int fd, const sigset_t *set, int flags)
{
    return descriptor_install(this_job->process, this_job->process->signals);
}

/* Only the child that saves a state calls this, and only its parent sends it a signal. */
WRAP(int, sigwaitinfo, const sigset_t *set, siginfo_t *ret_info)
{
    free(descriptor_await(this_job->process->signals));
    ret_info->si_pid = this_job->process->parent->pid;
    return SIGUSR1;
}

WRAP(char *, getenv, const char *name)
{
    if (this_job == nullptr)
        return real_getenv(name);
    const struct host *host = this_host();

    return host->variable != nullptr && strcmp(name, host->variable) == 0 ? (char *)host->value
                                                                          : nullptr;
}

WRAP(int, gethostname, char *ret_name, size_t size)
{
    (void)snprintf(ret_name, size, "%s", this_host()->name);
    return 0;
}
