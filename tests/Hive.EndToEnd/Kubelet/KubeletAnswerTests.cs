using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Kubelet;

public sealed class KubeletAnswerTests
{
    [Fact]
    public async Task Written_pods_show_what_they_showed_on_a_kubelet()
    {
        IReadOnlyList<PodCase> cases = PodCase.Written;
        var kubelet = Answers.Read(Answers.Recording);
        Assert.True(cases.All(kubelet.Has), "A pod has changed. Record its answer with ./test peers kubelet");

        Answers drone = await ComparedNode.RunOnHiveAsync(Tool.Hive, containerd: null, cases, kubelet, Poll.Limit);

        string differences = kubelet.Compare(cases, drone);
        Assert.True(differences.Length == 0, differences);
    }
}
