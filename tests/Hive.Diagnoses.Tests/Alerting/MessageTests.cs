using System.Text;
using System.Text.Json.Nodes;
using Hive.Alerts;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests.Alerting;

public sealed class MessageTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Log_line_and_variable_leave_only_with_details(bool details)
    {
        static string Spec(string value) => $"containers: [{{name: main, image: web, env: [{{name: KEY, value: {value}}}]}}]";
        var world = new World();
        world.Deploy("web", "a", Spec("old-value"));
        world.Pass(3600);
        world.Deploy("web", "b", Spec("new-value"));
        world.Record(EntryType.Crashed, world.PodOf("web", "b", Spec("new-value"), world.Crashed()), null, "logged-value");

        string body = Call(new Receiver(Receiver.Webhook, "http://a.test", Details: details), world.Later()).Body!;

        Assert.Matches("cause: container main exits.*change: ada changed its env.*undo: hive rollback", body);
        Assert.All(["old", "new", "logged"], word => Assert.Equal(details, body.Contains($"{word}-value", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("readinessProbe: {exec: {command: [cli, sesame]}}", "Unhealthy", "Readiness probe failed: sesame")]
    [InlineData("lifecycle: {postStart: {exec: {command: [cli]}}}", "FailedPostStartHook", "sesame")]
    public void Output_that_a_cause_quotes_stays_in_the_cluster(string field, string reason, string message)
    {
        var world = new World();
        string spec = $"containers: [{{name: main, image: web, {field}}}]";
        world.Deploy("web", "a", spec);
        string pod = world.PodOf("web", "a", spec, reason == "Unhealthy" ? world.Running(isReady: false) : world.Crashed()).Name;
        world.Warn(pod, reason, message);
        world.Pass(120);
        Diagnosis found = world.Later();

        Assert.Contains("sesame", found.Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", Call(new(Receiver.Webhook, "http://a.test"), found).Body!, StringComparison.Ordinal);
    }

    [Fact]
    public void Words_of_another_controller_stay_in_the_cluster()
    {
        var world = new World();
        world.Put("{kind: APIService, metadata: {name: v1.a.io}, "
            + "status: {conditions: [{type: Available, status: 'False', reason: sesame}]}}");
        world.Pass(300);

        Assert.Equal("its controller reports a failure", Alert.Of(world.Later()).Cause);
    }

    [Fact]
    public void Ntfy_gets_a_title_and_a_text_that_is_no_attachment()
    {
        HttpCall call = Call(new(Receiver.Ntfy, "https://u:p@a.test/t?x=1"), Post.Trouble("web") with { Cause = new string('ä', 3000) });

        Assert.Equal("https://a.test/t?x=1&title=[home] deployment/web in shop: is down&tags=rotating_light&priority=4",
            Uri.UnescapeDataString(call.Url.AbsoluteUri));
        Assert.InRange(Encoding.UTF8.GetByteCount(call.Body!), 3900, 4095);
    }

    [Fact]
    public void Slack_gets_no_markup_from_the_cluster()
    {
        HttpCall call = Call(new(Receiver.Slack, "https://a.test"), Post.Trouble("web") with { Cause = "``` <!channel> &" });

        Assert.Equal("```\n[home] deployment/web in shop: is down\ncause: ''' &lt;!channel&gt; &amp;\nremedy: Mend it.\n```",
            (string?)JsonNode.Parse(call.Body!)!["text"]);
    }

    [Theory]
    [InlineData("pager", "https://sesame.test", "", "kind must be")]
    [InlineData("webhook", "sesame.test/hook", "", "must begin with https://")]
    [InlineData("ntfy", "https://sesame.test", "", "the topic")]
    [InlineData("slack", "https://sesame.test", "a@b.test", "only mail")]
    [InlineData("mail", "smtp://sesame.test", "ada", "needs --to")]
    [InlineData("mail", "smtp+plain://ada:sesame@a.test", "a@b.test", "needs TLS")]
    public void Wrong_receiver_is_refused_without_quoting_it(string kind, string url, string to, string reason)
    {
        string? problem = new Receiver(kind, url, To: to).Named("a").Problem();

        Assert.Contains(reason, problem, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", problem, StringComparison.Ordinal);
    }

    private static HttpCall Call(Receiver receiver, Diagnosis trouble)
    {
        var post = new Post();
        post.Receivers[0] = receiver;
        post.Pass(30, trouble);
        return new MessageForms(Assert.Single(post.Accepted), "home").ToHttp();
    }
}
