"""Forks, process pools, the interpreter's exit, and the limits of a process."""

import multiprocessing

import apm2
from support import PATIENCE_S, Case


def take_at_once(name):
    with apm2.lease(name, wait=0) as lease:
        return lease.token


class Processes(Case):
    def test_a_pool_takes_leases_and_passes_errors_on(self):
        with apm2.lease(self.name) as lease:
            with multiprocessing.get_context("fork").Pool(1) as pool:
                refused = pool.apply_async(take_at_once, [self.name])
                self.assert_fails("LEASE_CONFLICT", refused.get, PATIENCE_S)
                granted = pool.apply_async(take_at_once, [f"{self.name}/free"])
                self.assertGreater(granted.get(PATIENCE_S), lease.token)
            lease.check()

    def test_a_child_neither_hangs_nor_releases(self):
        self.program("""
            import apm2, os, signal, sys, threading

            session = apm2.connect()
            lease, is_over = session.lease(name, on_lost=print), False

            def look():
                while not is_over:
                    lease.seconds_left

            sys.setswitchinterval(1e-6)
            thread = threading.Thread(target=look)
            thread.start()
            try:
                for _ in range(10):
                    if os.fork() == 0:
                        signal.alarm(60)
                        assert lease.seconds_left == 0
                        try:
                            session.holder(name)
                        except apm2.Error as error:
                            lease.release()
                            session.close()
                            sys.exit(error.name != "CLOSED")  # with all finalizers
                        sys.exit("the parent's session works in the child")
                    assert os.wait()[1] == 0
            finally:
                is_over = True
            lease.check()
        """)

    def test_the_exit_is_silent_and_releases(self):
        for ending in "", "sys.exit(0)", "import atexit; atexit.register(lease.check)":
            source = f"import apm2, sys\nlease = apm2.lease(name, wait=0, ttl=600)\n{ending}"
            self.assertEqual(self.program(source), "")
            self.until_free()

    def test_waiting_threads_do_not_disturb_the_exit(self):
        said = self.program("""
            import apm2, threading

            session = apm2.connect()
            lease = session.lease(name, on_lost=print)
            for work in lease.wait_lost, lambda: session.lease(name, wait=None):
                threading.Thread(target=work, daemon=True).start()
            lease.check()
        """)
        self.assertEqual(said, "")

    def test_many_leases_need_few_descriptors_and_threads(self):
        self.program("""
            import apm2, os

            leases = [apm2.lease(f"{name}/{i}", ttl=60) for i in range(int(os.environ["LEASES"]))]
            assert all(lease.seconds_left > 0 for lease in leases)
            descriptors, threads = os.listdir("/proc/self/fd"), os.listdir("/proc/self/task")
            assert len(descriptors) <= 32 and len(threads) <= 4, (descriptors, threads)
        """)

    def test_a_lack_of_descriptors_is_an_error(self):
        self.program("""
            import apm2, resource

            hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
            for limit in range(3, 100):
                resource.setrlimit(resource.RLIMIT_NOFILE, (limit, hard))
                try:
                    apm2.lease(name).release()
                    break
                except apm2.Error as error:
                    assert error.name == "NO_DESCRIPTORS", (limit, error)
            else:
                raise SystemExit("100 descriptors are not enough")
        """)
