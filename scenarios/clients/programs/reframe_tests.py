import reframe
from reframe.core.builtins import sanity_function
from reframe.utility import sanity


class NodeNames(reframe.RunOnlyRegressionTest):
    valid_systems = ["*"]
    valid_prog_environs = ["*"]
    executable = "printenv SLURMD_NODENAME"
    time_limit = "2m"

    @sanity_function
    def each_task_has_answered(self):
        return sanity.assert_eq(sanity.count(sanity.findall(r"^n\d$", self.stdout)), self.job.num_tasks)


@reframe.simple_test
class FourTasks(NodeNames):
    num_tasks = 4
    num_tasks_per_node = 2


@reframe.simple_test
class AllIdleNodes(NodeNames):
    num_tasks = 0
    num_tasks_per_node = 1
