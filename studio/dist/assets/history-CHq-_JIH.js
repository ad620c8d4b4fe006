import{Dn as e,En as t,J as n,Jt as r,Kt as i,L as a,S as o,Tn as s,Y as c,Yt as l,Zt as u,dn as d,en as f,et as p,g as m,ln as h,mn as g,nt as _,pn as v,pt as y,wn as b,z as x}from"./index-JkXtH3vj.js";import{c as S}from"./subscriptions-CS_f6UL1.js";var C=()=>({url:_.href.replace(/\/$/,``),database:y.database}),w=e=>/^[\w@%+=:,./-]+$/.test(e)?e:`'${e.replaceAll(`'`,`'\\''`)}'`,T=e=>JSON.stringify(e).replaceAll(`﻿`,`\\ufeff`),E=({url:e})=>e.startsWith(`https:`),D=e=>`rookery subscribe ${w(`${e.url}/${encodeURIComponent(e.database)}`)}${E(e)?` --cert client.pem --ca ca.pem`:``}`,O=(e,t)=>`${D(e)} ${w(t)}`,k=(e,t)=>[{key:`rookery`,title:`rookery`,text:`${D(e)} \\
  --name ${w(t)}`},{key:`curl`,title:`curl`,text:function(e,t){let n=`${e.url}/databases/${encodeURIComponent(e.database)}/subscriptions/stream?name=${encodeURIComponent(t)}`;return`curl -sSNL -X POST ${E(e)?`--cert client.pem --cacert ca.pem `:``}\\
  ${w(n)}`}(e,t)},{key:`node`,title:`Node.js`,text:function(e,t){let[n,r]=E(e)?[`import { readFileSync } from "node:fs";
`,`, {
  type: "pem",
  certificate: readFileSync("client.pem", "utf8"),
  ca: readFileSync("ca.pem", "utf8"),
}`]:[``,``];return`${n}import { DocumentStore } from "ravendb";

const store = new DocumentStore(${T(e.url)}, ${T(e.database)}${r});
store.initialize();
const worker = store.subscriptions.getSubscriptionWorker({
  subscriptionName: ${T(t)},
});
worker.on("error", console.error);
worker.on("batch", (batch, acknowledge) => {
  for (const item of batch.items) console.log(item.id);
  acknowledge();
});`}(e,t)},{key:`go`,title:`Go`,text:function(e,t){let n=E(e)?`
	TLS:      tlsConfig, // with your client certificate and the cluster's authority`:``;return`// import "github.com/rookerydb/rookery/client"
store, err := client.Open(ctx, client.Config{
	URLs:     []string{${T(e.url)}},
	Database: ${T(e.database)},${n}
})
if err != nil {
	return err
}
defer store.Close(ctx)
return client.Consume(ctx, store, ${T(t)}, client.WorkerOptions{},
	func(ctx context.Context, b *client.Batch[map[string]any]) error {
		for _, item := range b.Items {
			fmt.Println(item.ID)
		}
		return nil // acknowledges the batch
	})`}(e,t)}],A=e=>e.Disabled?`Enable`:`Disable`;async function j(e){let t=A(e).toLowerCase();try{await p(S(`update`),{body:{Id:e.SubscriptionId,Disabled:!e.Disabled}}),m(`${e.SubscriptionName} ${t}d.`)}catch(n){o(n,`Couldn't ${t} ${e.SubscriptionName}`)}}var M=1e3;async function N(e,t,n){let r=async n=>(await p(S(`dead-letters/${t}`),{query:{name:e},body:n})).Count;if(n===`Dead`)return r({All:!0});let i=n===`Retrying`?await P(e):n,a=0;for(let e=0;e<i.length;e+=M)a+=await r({Ids:i.slice(e,e+M)});return a}async function P(e){let t=new Set;for(let n=0,r=1/0;n<r;){let i=await c(S(`dead-letters`),{query:{name:e,state:`Retrying`,start:n,pageSize:M}});for(let{Id:e}of i.Results)t.add(e);n+=i.Results.length,r=i.Results.length?Math.min(r,i.TotalResults):0}return[...t]}var F=u(`<p class="svelte-gyvrb0"><b> </b> <!> Your documents don't change.</p>`);function I(o,c){s(c,!0),x(o,{title:`Delete subscription?`,act:`Delete subscription`,yes:async function(){let e=c.subscription.SubscriptionName;await n(S(),{query:{taskName:e}}),m(`${e} deleted.`),await c.deleted()},get close(){return c.close},children:(n,o)=>{var s=F(),u=d(s),p=v(u,!0),m=g(u),_=g(m),y=e=>{var t=f();h(e=>r(t,`This disconnects ${e??``}.`),[()=>a(c.subscription.Workers.length,`worker`)]),l(e,t)};i(_,e=>{c.subscription.Workers.length&&e(y)}),t(),e(s),h(e=>{r(p,c.subscription.SubscriptionName),r(m,` is deleted with its position${e??``}. `)},[()=>c.subscription.DeadLetters?` and ${a(c.subscription.DeadLetters,`dead letter`)}`:``]),l(n,s)},$$slots:{default:!0}}),b()}var L=15;function R(e,t,n,r){let i=e.at(-1);if(i&&n<=i.at)return e;let a={at:n,owner:t.Owner,delivered:t.Delivered,documents:t.Lag?.Documents??null,seconds:t.Lag?.Seconds??null,rate:null},o=e.filter(e=>e===i||n-e.at<=r);if(i&&n-i.at>L)return[...o,{...i,at:i.at+1,documents:null,seconds:null,rate:null},a];let s=a;for(let e=o.length-1;e>=0&&n-s.at<5;e--){let t=o[e];if(t.owner!==a.owner||t.delivered>s.delivered||s.at-t.at>L/2)break;a.rate=(a.delivered-t.delivered)/(n-t.at),s=t}return[...o,a]}export{j as a,O as c,A as i,I as n,C as o,N as r,k as s,R as t};