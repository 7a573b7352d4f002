using System.Text;
using Hive.Api.Protocol;
using Hive.Api.Verbs;
using Hive.Objects;
using static Hive.Fuzz.Parser;

namespace Hive.Fuzz.Parsers;

/// <summary>Short texts in paths, queries and headers.</summary>
internal static class TextParsers
{
    private static readonly KindDefinition Pods = KindCatalog.BuiltIn.Of<Pod>();
    private static readonly StringMap Labels = StringMap.Of(("app", "web"), ("tier", "1"));

    public static IReadOnlyList<Parser> All { get; } =
    [
        Make("label-selector", Texts("app=web,tier in (a,b),!old,tier>3", "x notin (),y!=z"), text =>
        {
            if (LabelQuery.TryParse(text, out LabelQuery? query, out _))
            {
                _ = query.Matches(Labels) && LabelQuery.TryParse(query.ToString(), out _, out _);
            }
        }),
        Make("field-selector", Texts("metadata.name=a,status.phase!=Running", "spec.nodeName==n\\,1"), text =>
        {
            if (FieldQuery.TryParse(text, Pods, out FieldQuery? query, out _)) _ = query.Matches(Pods.Blank());
        }),
        Make("path", Texts("/api/v1/namespaces/a/pods/b/log", "/apis/apps/v1/watch/deployments", "/api/v1/namespaces/x/finalize"),
            text => RequestTarget.Parse(text)),
        Make("accept", Texts("application/json;as=Table;v=v1;g=meta.k8s.io,application/json;q=0.5,*/*"), text =>
        {
            _ = MediaTypes.Choose(text, watch: false).Error;
            _ = MediaTypes.AggregatedDiscovery(text);
        }),
        Make("continue", Texts(ContinueToken.At(7, "default/a\0").Encode()), text => _ = ContinueToken.Decode(text).Error),
        Make("quantity", Texts("100m", "1.5Gi", "12e3", "-0.000000001"), text =>
        {
            if (Quantity.TryParse(text, out Quantity quantity)
                && (!Quantity.TryParse(quantity.ToString(), out Quantity again) || again != quantity))
            {
                throw new InvalidOperationException($"{text} is written as {quantity}");
            }
        }),
        Make("schedule", Texts("*/5 1-3 * JAN,feb MON", "@every 1h30m", "CRON_TZ=UTC 0 0 29 2 ?"), text =>
        {
            if (CronSchedule.TryParse(text, null, out CronSchedule? read, out _)) _ = read.Next(Time.From(DateTimeOffset.UnixEpoch));
        }),
        Make("setting", Texts([.. SettingTable.All.Select(setting => setting.Default), "r.test=https://m.test/v2/a", "a.test=10.0.0.1:53",
            "10.0.0.0/8,fd00::/8", "s3:https://s.test/bucket", "sftp:u@h:/p"]), text =>
        {
            foreach (Setting setting in SettingTable.All) _ = setting.Check(text);
        }),
        Make("ingress-path", Texts("/a/%2e%2E/b//c;x?d=e", "http://h.test/a/../b", "/api(/|$)(.*)", "/$2?h=${host}"), text =>
        {
            _ = Network.Ingresses.RequestTarget.TryRead(text)?.OtherReadings.Count();
            _ = RequestTemplate.TryRead(text)?.Expand(_ => "v", (_, _) => "g");
            _ = PathPattern.TryRead(text);
        }),
        Make("time", Texts("2026-01-02T03:04:05Z", "2026-01-02T03:04:05.123456789+01:00", "1m0.5s"), text =>
        {
            if (Time.TryParse(text, out Time time)) _ = time.ToString();
            if (MicroTime.TryParse(text, out MicroTime micros)) _ = micros.ToString();
            if (Duration.TryParse(text, out Duration duration)) _ = duration.ToString();
        }),
    ];

    private static Parser Make(string name, IReadOnlyList<byte[]> samples, Action<string> read) =>
        new(name, samples, bytes => read(Encoding.UTF8.GetString(bytes)));
}
