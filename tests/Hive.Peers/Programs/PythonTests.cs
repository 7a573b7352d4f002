using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

public sealed class PythonTests : Workbench
{
    [Fact]
    public async Task Python_client_runs_a_command_with_input_both_outputs_and_an_exit_code()
    {
        await StartShellAsync();

        Assert.Equal("got hello|warning|3", await RunAsync("/usr/bin/python3 run_command.py"));
    }

    [Fact]
    public async Task Ansible_deploys_scales_copies_executes_and_drains()
    {
        await RunAsync("ansible-playbook -i localhost, -c local -e ansible_python_interpreter=/usr/bin/python3 playbook.yaml");

        await Cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/pods/shell-0", "Unschedulable");
        Assert.Equal("2", await RunAsync("kubectl get statefulset shell -o jsonpath={.spec.replicas}"));
    }
}
