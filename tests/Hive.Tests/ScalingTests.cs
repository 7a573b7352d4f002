using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands;
using Xunit;

namespace Hive.Tests;

public sealed class ScalingTests
{
    [Theory]
    [InlineData(504, 3, 1, true)]
    [InlineData(504, 1, 2, true)]
    [InlineData(403, 3, 1, false)]
    public async Task Write_is_repeated_only_if_it_timed_out_without_effect(int code, int stored, int writes, bool isOk)
    {
        var scale = new JsonObject { ["spec"] = new JsonObject { ["replicas"] = stored } };
        Task<ApiAnswer> AnswerAsync(int status) => Task.FromResult(new ApiAnswer(status, scale, Fate.Answered, ""));
        int written = 0;

        ApiAnswer answer = await Scaling.SetAsync(3, () => AnswerAsync(200), _ => AnswerAsync(++written == 1 ? code : 200));

        Assert.Equal((writes, isOk), (written, answer.Ok));
    }
}
