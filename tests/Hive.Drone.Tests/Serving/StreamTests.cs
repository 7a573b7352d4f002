using System.Net;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Client.Streams;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Serving;

/// <summary>A queen opens WebSocket streams to a drone. The tests are the same for all runtimes.</summary>
public abstract class StreamTests(IPodEngine engine) : IAsyncLifetime
{
    protected const int Input = 0, Output = 1, Errors = 2, Status = 3, Size = 4;
    private const int LargeBytes = 100 << 20;
    private static readonly X509Certificate2 Queen = DroneUnderTest.Signer.Issue("queen-1", "hive:queens");
    private DroneUnderTest _drone = null!;

    protected DroneUnderTest Drone => _drone;

    public async Task InitializeAsync() => _drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
    public async Task DisposeAsync() => await _drone.DisposeAsync();

    [Fact]
    public async Task Command_reads_all_input_and_reports_its_exit_code()
    {
        await RunAsync("sh", "sleep 1000");
        await using WebSocketChannels exec = await OpenAsync(
            "exec/default/sh/main?command=sh&command=-c&command=cat;echo+oops>%262;exit+7&stdin=true&stdout=true&stderr=true",
            "v5.channel.k8s.io");
        await exec[Input].WriteAsync("hello"u8.ToArray());
        await exec[Input].EndAsync(default);
        Assert.Equal("hello", await TextAsync(exec[Output]));
        Assert.Equal("oops\n", await TextAsync(exec[Errors]));
        Decoded<Hive.Objects.Status> status = HiveJson.Read<Hive.Objects.Status>(Encoding.UTF8.GetBytes(await TextAsync(exec[Status])));
        Assert.Equal(("NonZeroExitCode", "ExitCode", "7"),
            (status.Value!.Reason, status.Value!.Details!.Causes[0].Reason, status.Value.Details.Causes[0].Message));
    }

    [Fact]
    public async Task Command_gets_all_input_of_a_client_that_closes_at_once()
    {
        await RunAsync("sh", "sleep 1000");
        string file = $"/dev/shm/{Guid.NewGuid()}";
        static string Exec(string script) => $"exec/default/sh/main?command=sh&command=-c&command={Uri.EscapeDataString(script)}&stdout=1";
        string counts = $"sleep 1; echo go; wc -c >{file}";
        await using (WebSocketChannels copy = await OpenAsync(Exec(counts) + "&stdin=1", "v4.channel.k8s.io"))
        {
            await copy[Input].WriteAsync(new byte[200_000]);
        }

        await using WebSocketChannels read =
            await OpenAsync(Exec($"until [ -s {file} ]; do sleep 1; done; cat {file}; rm {file}"), "v4.channel.k8s.io");

        Assert.Equal("200000\n", await TextAsync(read[Output]));
    }

    [Theory]
    [InlineData("exec wc -c >FILE")]
    [InlineData("exec wc -c >FILE 2>&1")]
    public async Task Command_that_closes_its_output_gets_all_of_a_large_input(string script)
    {
        await RunAsync("sh", "sleep 1000");
        string file = $"/dev/shm/{Guid.NewGuid()}";
        await using WebSocketChannels copy = await ExecWithInputAsync(script.Replace("FILE", file, StringComparison.Ordinal));

        await SendLargeInputAsync(copy);

        Assert.Contains("Success", await TextAsync(copy[Status]), StringComparison.Ordinal);
        await using WebSocketChannels read = await ExecWithInputAsync($"cat {file}; rm {file}");
        Assert.Equal($"{LargeBytes}\n", await TextAsync(read[Output]));
    }

    [Fact]
    public async Task Large_input_returns_whole_as_output()
    {
        await RunAsync("sh", "sleep 1000");
        await using WebSocketChannels echo = await ExecWithInputAsync("cat");

        Task sending = SendLargeInputAsync(echo);
        long received = await CountAsync(echo[Output]);

        await sending;
        Assert.Equal(LargeBytes, received);
    }

    /// <summary>A copy out of a container is such a command. containerd starts it in another way than one with input.</summary>
    [Fact]
    public async Task Large_output_of_a_command_without_input_arrives_whole()
    {
        await RunAsync("sh", "sleep 1000");

        await using WebSocketChannels exec = await OpenAsync(
            $"exec/default/sh/main?command=head&command=-c&command={LargeBytes}&command=/dev/zero&stdout=1", "v5.channel.k8s.io");

        Assert.Equal(LargeBytes, await CountAsync(exec[Output]));
        Assert.Contains("Success", await TextAsync(exec[Status]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("&stdin=1")]
    public async Task Background_process_does_not_keep_the_call_open(string input)
    {
        await RunAsync("sh", "sleep 1000");
        string script = Uri.EscapeDataString("sleep 1000 & head -c 3000000 /dev/zero; exit 5");

        await using WebSocketChannels exec =
            await OpenAsync($"exec/default/sh/main?command=sh&command=-c&command={script}&stdout=1{input}", "v5.channel.k8s.io");

        Assert.Equal(3_000_000, await CountAsync(exec[Output]));
        Assert.Contains("exit status 5", await TextAsync(exec[Status]), StringComparison.Ordinal);
    }

    /// <summary>kubectl sends pings while it reads. A closed connection answers them with a reset, which drops the unread output.</summary>
    [Fact]
    public async Task Client_that_reads_long_after_the_command_has_ended_gets_all_output()
    {
        await RunAsync("sh", "sleep 1000");
        await using WebSocketChannels late = await ExecWithInputAsync("head -c 1000000 /dev/zero");
        await using WebSocketChannels pause = await ExecWithInputAsync("sleep 8");
        await TextAsync(pause[Status]);

        await late[Input].WriteAsync(new byte[100_000]);

        Assert.Equal(1_000_000, await CountAsync(late[Output]));
        Assert.Contains("Success", await TextAsync(late[Status]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_that_ends_while_all_buffers_are_full_loses_no_output()
    {
        await RunAsync("sh", "sleep 1000");
        string file = $"/dev/shm/{Guid.NewGuid()}";
        await using WebSocketChannels late =
            await ExecWithInputAsync($"while printf %4096s x; do echo >>{file}; done & sleep 3; kill -9 $!");
        await using WebSocketChannels pause = await ExecWithInputAsync("sleep 8");
        await TextAsync(pause[Status]);

        long received = await CountAsync(late[Output]);

        await using WebSocketChannels blocks = await ExecWithInputAsync($"cat {file}; rm {file}");
        long written = await CountAsync(blocks[Output]) * 4096;
        Assert.InRange(received, written, written + 4096);
    }

    [Fact]
    public async Task Attached_program_gets_all_of_a_large_input()
    {
        await RunAsync("counts", "wc -c", c => c with { Stdin = true, StdinOnce = true }, restart: "Never");
        await using WebSocketChannels attached = await OpenAsync("attach/default/counts/main?stdin=1&stdout=1", "v5.channel.k8s.io");

        await SendLargeInputAsync(attached);

        Assert.Equal($"{LargeBytes}\n", await _drone.LogAsync("counts/main", 1));
    }

    [Fact]
    public async Task Large_output_of_an_attached_program_arrives_whole()
    {
        await RunAsync("writes", $"read start; head -c {LargeBytes} /dev/zero", c => c with { Stdin = true }, restart: "Never");
        await using WebSocketChannels attached = await OpenAsync("attach/default/writes/main?stdin=1&stdout=1", "v5.channel.k8s.io");

        await attached[Input].WriteAsync("\n"u8.ToArray());

        Assert.Equal(LargeBytes, await CountAsync(attached[Output]));
    }

    [Fact]
    public async Task Attach_succeeds_only_if_the_last_of_many_lines_has_arrived()
    {
        const int Lines = 200_000;
        await RunAsync("writes", $"read start; seq {Lines}", c => c with { Stdin = true }, restart: "Never");
        await using WebSocketChannels attached = await OpenAsync("attach/default/writes/main?stdin=1&stdout=1", "v5.channel.k8s.io");

        await attached[Input].WriteAsync("\n"u8.ToArray());

        bool isWhole = (await TextAsync(attached[Output])).EndsWith($"\n{Lines}\n", StringComparison.Ordinal);
        Assert.Contains(isWhole ? "Success" : "containerd has dropped", await TextAsync(attached[Status]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Output, Errors)]
    [InlineData(Errors, Output)]
    public async Task Attached_client_gets_one_output_after_the_other_has_ended(int open, int closed)
    {
        string script = $"read start; exec {closed}>&-; sleep 3; echo late >&{open}; sleep 1";
        await RunAsync("writes", script, c => c with { Stdin = true }, restart: "Never");
        await using WebSocketChannels attached =
            await OpenAsync("attach/default/writes/main?stdin=1&stdout=1&stderr=1", "v5.channel.k8s.io");

        await attached[Input].WriteAsync("\n"u8.ToArray());

        Assert.Equal("late\n", await TextAsync(attached[open]));
        Assert.Contains("Success", await TextAsync(attached[Status]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_that_leaves_its_input_unread_ends_the_call()
    {
        await RunAsync("sh", "sleep 1000");
        await using WebSocketChannels exec = await ExecWithInputAsync("sleep 1; exit 3");

        Task sending = SendLargeInputAsync(exec);

        Assert.Contains("exit status 3", await TextAsync(exec[Status]), StringComparison.Ordinal);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Missing_program_with_input_fails_and_is_named()
    {
        await RunAsync("sh", "sleep 1000");

        await using WebSocketChannels exec =
            await OpenAsync("exec/default/sh/main?command=no-such-program&stdin=1&stdout=1&stderr=1", "v5.channel.k8s.io");

        Assert.Contains("no-such-program", await TextAsync(exec[Output]) + await TextAsync(exec[Errors]), StringComparison.Ordinal);
        Assert.Contains("NonZeroExitCode", await TextAsync(exec[Status]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_ends_without_a_line_break_if_the_program_wrote_none()
    {
        Pod pod = TestPods.Shell("last", "echo one; echo -n two", container => container with { Image = engine.Shell }, "Never");
        _drone.Queens.Put(pod);
        await _drone.UntilAsync("ended", () => _drone.Queens.StatusOf("last").Phase == "Succeeded");
        using HttpClient queen = DroneUnderTest.Client(Queen);
        Assert.Equal("one\ntwo", await queen.GetStringAsync($"https://127.0.0.1:{_drone.Daemon.Port}/containerLogs/default/last/main"));
    }

    [Fact]
    public async Task Old_protocol_sends_no_status_after_success()
    {
        await RunAsync("sh", "sleep 1000");
        await using WebSocketChannels exec = await OpenAsync("exec/default/sh/main?command=echo&command=hi&stdout=true", "channel.k8s.io");
        Assert.Equal(("hi\n", ""), (await TextAsync(exec[Output]), await TextAsync(exec[Status])));
    }

    [Fact]
    public async Task Terminal_has_the_size_of_the_client()
    {
        await RunAsync("sh", "sleep 1000");
        // The command starts before the size arrives, as with kubectl, so the script waits for it.
        string script = Uri.EscapeDataString("for i in $(seq 1200); do stty size 2>/dev/null | grep 37 && exit; sleep 0.1; done");
        await using WebSocketChannels exec = await OpenAsync(
            $"exec/default/sh/main?command=sh&command=-c&command={script}&stdin=true&stdout=true&tty=true", "v5.channel.k8s.io");
        await exec[Size].WriteAsync("{\"Width\":101,\"Height\":37}\n"u8.ToArray());
        Assert.EndsWith("37 101\r\n", await TextAsync(exec[Output]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_runs_in_the_control_groups_of_its_container()
    {
        await RunAsync("sh", "cat /proc/self/cgroup; sleep 1000");
        await using WebSocketChannels exec = await OpenAsync(
            "exec/default/sh/main?command=cat&command=/proc/self/cgroup&stdout=true", "v5.channel.k8s.io");
        string groups = await TextAsync(exec[Output]);
        Assert.Equal(await _drone.LogAsync("sh/main", Math.Max(1, groups.Count('\n'))), groups);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_continues_while_a_client_is_attached(bool terminal)
    {
        await RunAsync("reader", "while read line; do echo got $line; done", c => c with { Stdin = true, Tty = terminal });
        await using (WebSocketChannels attached =
            await OpenAsync($"attach/default/reader/main?stdin=true&stdout=true{(terminal ? "&tty=true" : "")}", "v5.channel.k8s.io"))
        {
            await attached[Input].WriteAsync("one\n"u8.ToArray());
            var output = new StreamReader(attached[Output]);
            string? line;
            while ((line = await output.ReadLineAsync()) is not null && !line.StartsWith("got one", StringComparison.Ordinal))
            {
                Assert.Equal("one", line);
            }
            Assert.NotNull(line);
        }
        Assert.Contains("got one", await _drone.LogAsync("reader/main", terminal ? 2 : 1), StringComparison.Ordinal);
        Assert.Equal(PodPhase.Running, _drone.Queens.StatusOf("reader").Phase);
    }

    [Fact]
    public async Task StdinOnce_closes_the_input_after_the_first_client()
    {
        await RunAsync("once", "cat; echo end", c => c with { Stdin = true, StdinOnce = true }, restart: "Never");
        await using (WebSocketChannels attached = await OpenAsync("attach/default/once/main?stdin=true&stdout=true", "v5.channel.k8s.io"))
        {
            await attached[Input].WriteAsync("words "u8.ToArray());
            await attached[Input].EndAsync(default);
            Assert.Equal("words end\n", await TextAsync(attached[Output]));
        }
        await _drone.UntilAsync("succeeded", () => _drone.Queens.StatusOf("once").Phase == PodPhase.Succeeded);
    }

    [Fact]
    public async Task Forwarding_to_a_closed_port_reports_an_error()
    {
        _drone.Queens.Put(TestPods.Web("web"));
        await _drone.UntilAsync("ready", () => IsReady(_drone, "web"));
        await using WebSocketChannels ports = await OpenAsync("portforward/default/web?ports=8080&ports=9", "v4.channel.k8s.io");
        await ports[0].WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray());
        string answer = await TextAsync(ports[0]);
        Assert.EndsWith("\r\n\r\nweb\n", answer, StringComparison.Ordinal);
        Assert.Contains("error forwarding port 9 to pod", await TextAsync(ports[3]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ephemeral_container_runs_once_in_a_running_pod()
    {
        Pod pod = TestPods.Shell("app", "sleep 1000", c => c with { Image = engine.Shell });
        _drone.Queens.Put(pod);
        await _drone.UntilAsync("running", () => IsReady(_drone, "app"));
        ContainerStatus before = Of(_drone, "app")!;
        var debugger = new EphemeralContainer { Name = "debugger", Image = engine.Shell, Command = ["sh", "-c", "echo looking; exit 3"] };
        _drone.Queens.Put(pod with { Spec = pod.Spec with { EphemeralContainers = [debugger] }, Status = _drone.Queens.StatusOf("app") });
        await _drone.UntilAsync("it has ended",
            () => _drone.Queens.StatusOf("app").EphemeralContainerStatuses.FirstOrDefault()?.State.Terminated is { ExitCode: 3 });
        using HttpClient queen = DroneUnderTest.Client(Queen);
        Assert.Equal("looking\n", await queen.GetStringAsync(Address("https", "containerLogs/default/app/debugger")));
        Assert.Equal((before.ContainerID, true, PodPhase.Running),
            (Of(_drone, "app")!.ContainerID, IsReady(_drone, "app"), _drone.Queens.StatusOf("app").Phase));
    }

    [Theory]
    [InlineData("binary.k8s.io", "one\n", "two\n")]
    [InlineData("base64.binary.k8s.io", "b25lCg==", "dHdvCg==")]
    public async Task Log_is_sent_over_a_websocket_with_one_message_for_each_line(string protocol, string first, string second)
    {
        await RunAsync("talks", "echo one; echo two; sleep 1000");
        await _drone.LogAsync("talks/main", 2);
        using var socket = await ConnectAsync("containerLogs/default/talks/main", protocol);
        var log = new List<string>();
        byte[] buffer = new byte[1000];
        while (await socket.ReceiveAsync(buffer.AsMemory(), default) is { MessageType: not WebSocketMessageType.Close } part)
        {
            log.Add(Encoding.UTF8.GetString(buffer, 0, part.Count));
        }
        Assert.Equal([first, second], log);
    }

    [Fact]
    public async Task Only_queens_can_open_streams()
    {
        await RunAsync("sh", "sleep 1000");
        using HttpClient node = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("system:node:n1", "system:nodes")),
            queen = DroneUnderTest.Client(Queen);
        Assert.Equal(HttpStatusCode.Forbidden,
            (await node.GetAsync(Address("https", "exec/default/sh/main?command=true&stdout=true"))).StatusCode);
        HttpResponseMessage plain = await queen.GetAsync(Address("https", "exec/default/sh/main?command=true&stdout=true"));
        Assert.Contains("Upgrade request required", await plain.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private Uri Address(string scheme, string path) => new($"{scheme}://127.0.0.1:{_drone.Daemon.Port}/{path}");

    protected async Task RunAsync(string pod, string script, Func<Container, Container>? with = null, string restart = "Always")
    {
        _drone.Queens.Put(TestPods.Shell(pod, script, c => (with?.Invoke(c) ?? c) with { Image = engine.Shell }, restart));
        await _drone.UntilAsync("running", () => _drone.Queens.StatusOf(pod).Phase == PodPhase.Running);
    }

    private async Task<ClientWebSocket> ConnectAsync(string path, string protocol)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(protocol);
        socket.Options.ClientCertificates.Add(Queen);
        socket.Options.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        await socket.ConnectAsync(Address("wss", path), default);
        return socket;
    }

    protected async Task<WebSocketChannels> OpenAsync(string path, string protocol) =>
        new(await ConnectAsync(path, protocol), 5, tellsEnd: protocol.StartsWith("v5", StringComparison.Ordinal));

    protected Task<WebSocketChannels> ExecWithInputAsync(string script) => OpenAsync(
        $"exec/default/sh/main?command=sh&command=-c&command={Uri.EscapeDataString(script)}&stdin=1&stdout=1", "v5.channel.k8s.io");

    private static async Task SendLargeInputAsync(WebSocketChannels exec)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        byte[] part = new byte[1 << 15];
        for (int sent = 0; sent < LargeBytes; sent += part.Length) await exec[Input].WriteAsync(part, limit.Token);
        await exec[Input].EndAsync(limit.Token);
    }

    private static async Task<long> CountAsync(WebSocketChannel channel)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        byte[] buffer = new byte[1 << 16];
        long received = 0;
        for (int read; (read = await channel.ReadAsync(buffer, limit.Token)) > 0;) received += read;
        return received;
    }

    protected static async Task<string> TextAsync(WebSocketChannel channel)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        return await new StreamReader(channel, Encoding.UTF8).ReadToEndAsync(limit.Token);
    }
}

public sealed class ProcessStreamTests() : StreamTests(new NoEngine());

[Collection("engine")]
public sealed class DockerStreamTests(DockerEngine engine) : StreamTests(engine)
{
    private readonly DockerEngine _engine = engine;

    [Theory]
    [InlineData("\u0010\u0011", "")]
    [InlineData("\u0010", "\u0011")]
    public async Task Keys_that_detach_a_terminal_are_no_failure(string first, string second)
    {
        await RunAsync("reads", "cat", c => c with { Stdin = true, Tty = true });
        await using WebSocketChannels attached = await OpenAsync("attach/default/reads/main?stdin=1&stdout=1&tty=1", "v5.channel.k8s.io");

        await attached[Input].WriteAsync(Encoding.ASCII.GetBytes(first));
        if (second.Length > 0) await attached[Input].WriteAsync(Encoding.ASCII.GetBytes(second));

        Assert.Contains("Success", await TextAsync(attached[Status]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "stdout=1")]
    [InlineData(true, "stdin=1&stdout=1&tty=1")]
    public async Task Attach_fails_if_the_engine_is_killed(bool terminal, string streams)
    {
        await RunAsync("counts", "while echo more; do sleep 1; done", c => c with { Stdin = terminal, Tty = terminal });
        await using WebSocketChannels attached = await OpenAsync($"attach/default/counts/main?{streams}", "v5.channel.k8s.io");
        await attached[Output].ReadExactlyAsync(new byte[1]);

        await _engine.KillAsync();
        await _engine.StartAsync();

        Assert.Contains("Failure", await TextAsync(attached[Status]), StringComparison.Ordinal);
    }
}
